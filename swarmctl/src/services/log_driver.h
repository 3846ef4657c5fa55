// --log-driver and --log-opt, of a service and of the cluster.
#pragma once

#include "cli/flags.h"
#include "cli/list_changes.h"
#include "swarm/status.h"

namespace swarm::ctl {

// `spec` is any message with a log_driver. Without --log-driver, the current driver is kept, and
// --log-opt adds to that driver's options.
template <class Spec>
Status SetLogDriver(const Flags& flags, Spec* spec) {
  if (flags.Given("log-driver")) {
    spec->clear_log_driver();
    if (!flags.String("log-driver").empty()) {
      spec->mutable_log_driver()->set_name(flags.String("log-driver"));
    }
  }
  if (!flags.Given("log-opt")) return Status::Ok();
  if (!spec->has_log_driver()) {
    return {Code::kInvalidArgument, "--log-opt needs a driver: name it with --log-driver"};
  }
  auto* options = spec->mutable_log_driver()->mutable_options();
  if (ReplacesList(flags, "log-opt")) options->clear();
  for (const std::string& option : flags.Strings("log-opt")) {
    const auto equal = option.find('=');
    (*options)[option.substr(0, equal)] =
        equal == std::string::npos ? "" : option.substr(equal + 1);
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
