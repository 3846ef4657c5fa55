#include "validation/writes.h"

#include <set>
#include <string>

#include "text/utf8.h"

namespace swarm::validation {
namespace {

// A request of this size still fits into one message to the leader, even after the plugin `access`
// has added its refusals.
constexpr std::size_t kMaxRequestBytes = std::size_t{3} << 20U;

bool Creates(const Write& write) {
  return write.has_create_network() || write.has_create_secret() || write.has_create_config() ||
         write.has_create_service();
}

const google::protobuf::FieldDescriptor* RequestField(const Write& write) {
  const auto* field = Write::descriptor()->FindFieldByNumber(write.request_case());
  return field != nullptr && field->message_type() != nullptr ? field : nullptr;
}

}  // namespace

Status CheckRequest(const Request& request) {
  std::size_t bytes = 0;
  for (const Write& write : request.writes()) {
    if (!write.has_refusal()) bytes += write.ByteSizeLong();
  }
  if (request.writes_size() > kMaxWrites || bytes > kMaxRequestBytes) {
    return {Code::kInvalidArgument, "the deployment has " + std::to_string(request.writes_size()) +
                                        " writes of " + std::to_string(bytes) +
                                        " bytes, and a validation takes at most 2000 of 3 MiB"};
  }
  std::set<std::string_view> ids;
  for (int i = 0; i < request.writes_size(); ++i) {
    const Write& write = request.writes(i);
    const std::string subject = "write " + std::to_string(i);
    if (write.request_case() == Write::REQUEST_NOT_SET && !write.has_refusal()) {
      return {Code::kInvalidArgument, subject + " has no request that this manager knows"};
    }
    if (!Creates(write)) continue;
    if (!write.id().starts_with(kPlannedIdPrefix) || !ids.insert(write.id()).second) {
      return {Code::kInvalidArgument,
              subject + " needs an id of its own that begins with \"new \""};
    }
  }
  return Status::Ok();
}

const google::protobuf::Message* RequestIn(const Write& write) {
  const auto* field = RequestField(write);
  return field == nullptr ? nullptr : &Write::GetReflection()->GetMessage(write, field);
}

google::protobuf::Message* MutableRequestIn(Write* write) {
  const auto* field = RequestField(*write);
  return field == nullptr ? nullptr : Write::GetReflection()->MutableMessage(write, field);
}

// The limit is low, because a non-ASCII byte takes three bytes in gRPC headers. The middle is cut,
// because the cause is at the start of a message and the advice at its end.
Status Shortened(const Status& error) {
  constexpr std::size_t kKept = 1000;
  const std::string& whole = error.message();
  if (whole.size() <= 2 * kKept) return error;
  return error.WithMessage(
      text::Repaired(whole.substr(0, kKept) + " ... " + whole.substr(whole.size() - kKept)));
}

Refusal RefusalOf(int write, const Status& error) {
  Refusal refusal;
  refusal.set_write(static_cast<std::uint32_t>(write));
  refusal.set_code(static_cast<int>(error.code()));
  refusal.set_message(text::Repaired(Shortened(error).message()));
  return refusal;
}

Status StatusOf(const Refusal& refusal) {
  const bool known =
      refusal.code() > 0 && refusal.code() <= static_cast<int>(Code::kUnauthenticated);
  return {known ? static_cast<Code>(refusal.code()) : Code::kUnknown, refusal.message()};
}

}  // namespace swarm::validation
