// Puts failed logins into the audit log. Anybody can cause them, so only the first few of each
// minute get their own records. Otherwise they could push all other refusals out of the log.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "audit/recorder.h"
#include "swarm/runtime.h"

namespace swarm::webview {

// Threading: [loop]
class FailedLogins {
 public:
  // Records nothing if `recorder` is null.
  FailedLogins(audit::Recorder* recorder, Loop& loop) : recorder_(recorder), loop_(loop) {}

  // `reason` must not quote the token. Its first line is recorded.
  void Add(const std::string& address, std::string_view reason);
  // Records how many logins got no record of their own, and begins a new minute. The owner calls
  // this after the loop has stopped.
  void Flush();

 private:
  void Record(const std::string& address, std::string message);

  audit::Recorder* const recorder_;
  Loop& loop_;
  std::uint64_t count_ = 0;  // the failed logins in this minute
  std::string last_address_;
  std::unique_ptr<Timer> timer_;  // set from the first failure of a minute until its end
};

}  // namespace swarm::webview
