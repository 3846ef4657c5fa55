// Checks the options that a service gives to one plugin:
//
//   OptionCheck check(service, "backup");
//   if (!service.Has(option::kBackupDump)) check.Refuse(option::kBackupDumpPath, "remove it");
//   SWARM_RETURN_IF_ERROR(check.Finish());
//
// The declared types and limits need no code. Refuse is for further rules.
#pragma once

#include <string_view>

#include "model/service.h"
#include "swarm/status.h"

namespace swarm::model {

// Threading: one user at a time. Borrows what `service` borrows.
class OptionCheck {
 public:
  // `plugin` is empty for the options that need no plugin.
  OptionCheck(const Workload& service, std::string_view plugin);

  // Whether the service has a label of the plugin, even a misspelt one.
  bool any() const { return any_; }
  // Reports the option's value, unless there was an error before. `why` ends the sentence, such as
  // "use an address".
  void Refuse(const option::Declaration& refused, std::string_view why);
  // Returns the first error about a value.
  const Status& error() const { return error_; }
  // Like error(), but also refuses an unknown label below one of the plugin's, such as
  // swarm.backup.kep.
  Status Finish() const { return error_.ok() ? unknown_ : error_; }

 private:
  void CheckNames(const option::Labels& labels, std::string_view family);

  Workload service_;
  bool any_ = false;
  Status error_;
  Status unknown_;
};

}  // namespace swarm::model
