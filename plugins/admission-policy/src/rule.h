// One rule of the YAML file: words such as
//
//   service=vpn-* label=team=home from=socket allow=privileged,device:/dev/net/tun
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "privileges/grant.h"
#include "privileges/policy.h"
#include "swarm/admission.h"
#include "swarm/status.h"

namespace swarm::admission_policy {

class Rule {
 public:
  // InvalidArgument names the rule and the word that is wrong.
  static Result<Rule> Parse(std::string_view text);

  const std::string& text() const { return text_; }
  bool ConcernsService(const pb::Annotations& service) const;
  bool ConcernsCaller(const privileges::Asker& asker) const;
  bool NamesGrant(std::string_view name) const {
    return from_ == From::kGrant && caller_name_ == name;
  }
  bool Permits(const privileges::Asked& asked) const;

 private:
  enum class From : unsigned char {
    kAnybody,
    kSocket,
    kNode,
    kRole,
    kGrant,
    kCertificate,
    kAutomation
  };

  Status ParseWord(std::string_view key, std::string_view value);
  Status ParseCaller(std::string_view value);
  Status ParseAllowed(std::string_view value);

  std::string text_;
  std::string service_ = "*";
  // Pairs of a label's name and a pattern for its value. All pairs must match.
  std::vector<std::pair<std::string, std::string>> labels_;
  From from_ = From::kAnybody;
  // Depending on `from_`: a node ID, a role, a grant's name or a certificate's name.
  std::string caller_name_;
  std::vector<privileges::Grant> grants_;  // the permissions listed in `allow=`
};

}  // namespace swarm::admission_policy
