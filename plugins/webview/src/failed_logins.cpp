#include "failed_logins.h"

#include <chrono>
#include <utility>

#include "swarmd/v1/audit.pb.h"

namespace swarm::webview {
namespace {

constexpr std::uint64_t kLoginRecordsPerMinute = 10;

}  // namespace

void FailedLogins::Add(const std::string& address, std::string_view reason) {
  if (recorder_ == nullptr) return;
  if (!timer_) timer_ = loop_.After(std::chrono::minutes(1), [this] { Flush(); });
  last_address_ = address;
  if (++count_ > kLoginRecordsPerMinute) return;
  Record(address, std::string(reason.substr(0, reason.find('\n'))));
}

void FailedLogins::Flush() {
  const auto fired = std::move(timer_);
  const std::uint64_t count = std::exchange(count_, 0);
  if (count <= kLoginRecordsPerMinute) return;
  Record(last_address_, "further failed logins within a minute: " +
                            std::to_string(count - kLoginRecordsPerMinute) +
                            "; the last came from this address");
}

void FailedLogins::Record(const std::string& address, std::string message) {
  swarmd::v1::AuditRecord record;
  record.set_user_kind("nobody");
  record.set_from(address);
  record.set_via("web");
  record.set_method("Login");
  record.set_outcome("refused");
  record.set_message(std::move(message));
  recorder_->Record(std::move(record));
}

}  // namespace swarm::webview
