#include "preflight.h"

#include <google/protobuf/util/time_util.h>

#include <chrono>
#include <nlohmann/json.hpp>

namespace swarm::engine_pool {
namespace {

// A larger clock skew would make the timestamps of tasks and their logs misleading.
constexpr std::chrono::seconds kMaxClockSkew = std::chrono::minutes(1);

std::string Text(const nlohmann::json& info, const char* name) {
  const auto found = info.find(name);
  return found != info.end() && found->is_string() ? found->get<std::string>() : "";
}

std::int64_t Number(const nlohmann::json& info, const char* name) {
  const auto found = info.find(name);
  return found != info.end() && found->is_number_integer() ? found->get<std::int64_t>() : 0;
}

Status CheckClock(const std::string& text, WallTime now) {
  google::protobuf::Timestamp time;
  if (!google::protobuf::util::TimeUtil::FromString(text, &time)) return Status::Ok();
  // Compare in seconds, because a time in the year 1 would overflow nanoseconds.
  const auto ahead = std::chrono::seconds(time.seconds()) -
                     std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  if (ahead < kMaxClockSkew && ahead > -kMaxClockSkew) return Status::Ok();
  const auto seconds = ahead.count();
  return {Code::kFailedPrecondition,
          "its clock is " + std::to_string(seconds < 0 ? -seconds : seconds) + " seconds " +
              (seconds < 0 ? "behind" : "ahead of") + " this machine's"};
}

}  // namespace

Status DuplicateEngine(const std::string& of) {
  return {Code::kAlreadyExists,
          "it is the same engine as " + of +
              ", or a copy of its machine. If that address is wrong by now, remove it. A copy "
              "needs an ID of its own: remove engine-id from Docker's data folder there, or "
              "/etc/docker/key.json if the release is old, and restart Docker"};
}

Result<EngineInfo> Preflight(const nlohmann::json& info, WallTime now) {
  if (!info.is_object())
    return Status(Code::kFailedPrecondition, "it does not report its system information");
  EngineInfo found{Text(info, "ID"), Text(info, "Name"), Text(info, "ServerVersion")};
  if (found.id.empty()) return Status(Code::kFailedPrecondition, "it has no ID");
  if (const std::string os = Text(info, "OSType"); !os.empty() && os != "linux") {
    return Status(Code::kFailedPrecondition, "it runs containers of " + os + ", not of linux");
  }
  // Refuse an engine that is in a swarm already. It would run the tasks of two schedulers that know
  // nothing of each other.
  const auto swarm = info.find("Swarm");
  if (swarm != info.end() && swarm->is_object() && Text(*swarm, "LocalNodeState") == "active") {
    return Status(Code::kFailedPrecondition,
                  "it is a node of a swarm already. Run `docker swarm leave` on it first");
  }
  if (Number(info, "NCPU") <= 0 || Number(info, "MemTotal") <= 0) {
    return Status(Code::kFailedPrecondition, "it reports no CPUs or no memory");
  }
  SWARM_RETURN_IF_ERROR(CheckClock(Text(info, "SystemTime"), now));
  return found;
}

}  // namespace swarm::engine_pool
