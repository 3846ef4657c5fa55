// Parses the answers of Prometheus.
#include <chrono>
#include <optional>
#include <utility>

#include "base/json.h"
#include "numbers.h"
#include "prometheus.h"

namespace swarm::autoscaler {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxTextLength = 300;
constexpr double kLastSecond = 9e9;  // in the year 2255

const json& Member(const json& object, const char* name) {
  static const json kNothing;
  if (!object.is_object()) return kNothing;
  const auto found = object.find(name);
  return found == object.end() ? kNothing : *found;
}

std::string Text(const json& value) {
  return value.is_string() ? value.get<std::string>().substr(0, kMaxTextLength) : std::string();
}

Status NoAnswer(int http_status) {
  return {Code::kUnavailable, "the answer with HTTP status " + std::to_string(http_status) +
                                  " is not from Prometheus; check the server's address"};
}

// Reads a pair such as [1766192400.5, "12.5"].
bool ReadValue(const json& pair, double& time, double& value) {
  if (!pair.is_array() || pair.size() != 2 || !pair[0].is_number() || !pair[1].is_string()) {
    return false;
  }
  time = pair[0].get<double>();
  const std::optional<double> read = ReadNumber(pair[1].get_ref<const std::string&>());
  value = read.value_or(0);
  return read && time >= 0 && time <= kLastSecond;
}

}  // namespace

Result<Answer> ReadAnswer(int http_status, std::string_view body) {
  const json answer = base::ParseJson(body);
  const std::string status = Text(Member(answer, "status"));
  if (status == "error") {
    const std::string error = Text(Member(answer, "errorType"));
    return Status(error == "timeout" ? Code::kUnavailable : Code::kInvalidArgument,
                  "Prometheus refuses the query: " + error + ": " + Text(Member(answer, "error")));
  }
  const json& data = Member(answer, "data");
  const json& result = Member(data, "result");
  const std::string type = Text(Member(data, "resultType"));
  if (status != "success" || !result.is_array()) return NoAnswer(http_status);
  if (type != "vector" && type != "scalar") {
    return Status(Code::kInvalidArgument,
                  "the query's result is a " + type + "; it must be one number for each series");
  }

  Answer out;
  const auto add = [&out](const json& pair, std::string task_id) {
    double time = 0;
    double value = 0;
    if (!ReadValue(pair, time, value)) return false;
    out.time = WallTime(std::chrono::duration_cast<Duration>(std::chrono::duration<double>(time)));
    out.samples.push_back({std::move(task_id), value});
    return true;
  };
  if (type == "scalar") {
    if (!add(result, "")) return NoAnswer(http_status);
    return out;
  }
  for (const json& series : result) {
    const json& labels = Member(series, "metric");
    if (!add(Member(series, "value"), Text(Member(labels, std::string(kTaskLabel).c_str())))) {
      return NoAnswer(http_status);
    }
  }
  return out;
}

}  // namespace swarm::autoscaler
