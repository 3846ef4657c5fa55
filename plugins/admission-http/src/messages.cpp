#include "messages.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <utility>

#include "access/redaction.h"
#include "base/json.h"
#include "base/status_text.h"
#include "model/stack.h"
#include "registry/reference.h"

namespace swarm::admission_http {
namespace {

using nlohmann::json;

constexpr std::size_t kLargestAnswer = 64 << 10;
constexpr std::size_t kLongestText = 500;
constexpr std::size_t kMostWarnings = 10;

// Replaces control characters, because Docker's client prints texts unescaped.
std::string OneLine(std::string_view text) {
  std::string out = base::StatusText(text, kLongestText);
  std::ranges::replace_if(out, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return out;
}

json ImageOf(const std::string& name) {
  const auto parsed = registry::ParseReference(name);
  const registry::Reference parts = parsed.ok() ? *parsed : registry::Reference();
  return {{"name", name},
          {"registry", parts.registry},
          {"repository", parts.repository},
          {"tag", parts.tag},
          {"digest", parts.digest}};
}

json ReplicasOf(const pb::ServiceSpec& spec) {
  if (spec.has_replicated()) return spec.replicated().replicas();
  if (spec.has_replicated_job()) return spec.replicated_job().max_concurrent();
  return nullptr;
}

// Returns the JSON object for a service. The fields that most admission servers need are top-level
// keys that are always present. The key `spec` is null if the spec has a value that JSON cannot
// hold, such as a duration of over 10,000 years.
json ServiceOf(pb::ServiceSpec spec, const admission::Question& question) {
  access::HideValues(&spec);
  json labels = json::object();
  for (const auto& [key, value] : spec.annotations().labels()) labels[key] = value;
  json networks = json::array();
  for (const pb::NetworkAttachmentConfig& attachment : admission::NetworksOf(spec)) {
    const auto name = question.network_names.find(attachment.target());
    networks.push_back(name == question.network_names.end() ? attachment.target() : name->second);
  }
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  const bool written = google::protobuf::util::MessageToJsonString(spec, &text, options).ok();
  const json whole = written ? base::ParseJson(text) : json();
  return {{"name", spec.annotations().name()},
          {"stack", model::StackOf(spec)},
          {"labels", labels},
          {"image", ImageOf(spec.task().container().image())},
          {"replicas", ReplicasOf(spec)},
          {"networks", networks},
          {"spec", whole.is_object() ? whole : json()}};
}

// Returns what is wrong with the body, or "" if it is a valid answer.
std::string FormatErrorOf(const json& body) {
  if (!body.is_object() || !body.contains("allowed") || !body.at("allowed").is_boolean()) {
    return R"(its answer is not a JSON object with "allowed": true or false)";
  }
  const json reason = body.value("reason", json());
  if (!reason.is_null() && !reason.is_string()) return R"("reason" in its answer is not a string)";
  const json warnings = body.value("warnings", json());
  const bool texts =
      warnings.is_array() &&
      std::all_of(warnings.begin(), warnings.end(), [](const json& w) { return w.is_string(); });
  return warnings.is_null() || texts ? "" : R"("warnings" in its answer is not a list of strings)";
}

}  // namespace

Result<std::string> BodyOf(const admission::Question& question) {
  const admission::User& user = question.user;
  const json body = {{"operation", question.operation},
                     {"dry_run", question.dry_run},
                     {"user", {{"kind", user.kind}, {"name", user.name}, {"role", user.role}}},
                     {"service", ServiceOf(question.spec, question)},
                     {"current", question.stored ? ServiceOf(*question.stored, question) : json()}};
  if (body.at("service").at("spec").is_null()) {
    return Status(Code::kInvalidArgument,
                  "service " + question.spec.annotations().name() +
                      " cannot be shown to admission servers, because a duration or a string in it "
                      "cannot be written as JSON");
  }
  return base::WriteJson(body);
}

admission::Answer AnswerOf(const std::string& server, const std::string& service,
                           const Result<http::Reply>& reply) {
  // The body of an error is left out, because many servers quote the URL in it.
  if (!reply.ok()) return {.failure = "no answer: " + OneLine(reply.status().message())};
  if (reply->status != 200) return {.failure = "HTTP status " + std::to_string(reply->status)};
  if (reply->body.size() > kLargestAnswer) return {.failure = "its answer has more than 64 KiB"};
  const json body = base::ParseJson(reply->body);
  std::string fault = FormatErrorOf(body);
  const std::string subject = "the admission server " + server;
  // A refusal counts even in a malformed answer, because treating it as a failure might allow the
  // change.
  if (body.is_object() && body.value("allowed", json()) == json(false)) {
    const json reason = body.value("reason", json());
    const std::string why = reason.is_string() ? OneLine(reason.get<std::string>()) : "";
    return {.verdict = {Code::kPermissionDenied, subject + " refuses service " + service + ": " +
                                                     (why.empty() ? "no reason was given" : why)}};
  }
  if (!fault.empty()) return {.failure = std::move(fault)};
  admission::Answer out;
  const std::string start = subject + " warns of service " + service + ": ";
  for (const json& warning : body.value("warnings", json())) {
    if (out.warnings.size() == kMostWarnings) break;
    out.warnings.push_back(start + OneLine(warning.get<std::string>()));
  }
  return out;
}

}  // namespace swarm::admission_http
