// Converts the keys for a service's container, such as its command, environment and health check.
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <utility>

#include "convert/command_line.h"
#include "convert/conversion.h"
#include "model/stack.h"
#include "output/words.h"
#include "service/label_warnings.h"
#include "services/service_flags.h"
#include "template/expand.h"

namespace swarm::ctl::convert {
namespace {

Status ConvertCommand(Conversion& all, ServiceDraft& service) {
  pb::ContainerSpec& out = service.container();
  const Fields entrypoint = service.fields["entrypoint"];
  const Fields command = service.fields["command"];
  SWARM_RETURN_IF_ERROR(AppendWords(all, entrypoint, out.mutable_command()));
  SWARM_RETURN_IF_ERROR(AppendWords(all, command, out.mutable_args()));
  // An empty `entrypoint` clears the image's entrypoint, but an empty field in the spec would keep
  // it. So make `command` the entrypoint.
  if (entrypoint && out.command().empty()) out.mutable_command()->Swap(out.mutable_args());
  if (!entrypoint || !out.command().empty()) return Status::Ok();
  // Only the node knows the image's command.
  return SetContainerKey(service, entrypoint, "entrypoint", "none");
}

void ConvertEnvironment(const Fields& environment, pb::ContainerSpec* out) {
  for (const config::Entry& entry : environment.entries()) {
    // A name without a value unsets the image's variable.
    out->add_env(Fields(entry.value).is_text()
                     ? entry.key + "=" + WithLiteralBraces(entry.value.scalar)
                     : entry.key);
  }
  std::sort(out->mutable_env()->begin(), out->mutable_env()->end());
}

void ConvertNames(const Fields& service, pb::ContainerSpec* out) {
  out->set_hostname(service["hostname"].text());
  for (const config::Node& host : service["extra_hosts"].items()) {
    const std::size_t equals = host.scalar.find('=');
    out->add_hosts(host.scalar.substr(equals + 1) + " " + host.scalar.substr(0, equals));
  }
  pb::ContainerSpec::DNSConfig dns;
  service["dns"].AppendTo(dns.mutable_nameservers());
  service["dns_search"].AppendTo(dns.mutable_search());
  service["dns_opt"].AppendTo(dns.mutable_options());
  if (dns.ByteSizeLong() > 0) *out->mutable_dns_config() = std::move(dns);
}

void ConvertHealthCheck(const Fields& check, pb::HealthConfig* out) {
  if (check["disable"].flag()) {
    out->add_test("NONE");
    return;
  }
  check["test"].AppendTo(out->mutable_test());
  // Docker's client omits durations of 0.
  const auto given = [&check](const char* key) { return check[key].duration().ByteSizeLong() > 0; };
  if (given("interval")) *out->mutable_interval() = check["interval"].duration();
  if (given("timeout")) *out->mutable_timeout() = check["timeout"].duration();
  if (given("start_period")) *out->mutable_start_period() = check["start_period"].duration();
  if (given("start_interval")) *out->mutable_start_interval() = check["start_interval"].duration();
  out->set_retries(static_cast<std::int32_t>(check["retries"].integer()));
}

Status ConvertUlimits(const Fields& ulimits, pb::ContainerSpec* out) {
  for (const config::Entry& entry : ulimits.entries()) {
    const Fields value(entry.value);
    auto limit = ParseUlimit(
        entry.key + "=" +
        (value.is_text() ? value.text() : value["soft"].text() + ":" + value["hard"].text()));
    if (!limit.ok()) return value.Error(limit.status().message());
    *out->add_ulimits() = *std::move(limit);
  }
  std::sort(out->mutable_ulimits()->begin(), out->mutable_ulimits()->end(),
            [](const auto& a, const auto& b) { return a.name() < b.name(); });
  return Status::Ok();
}

}  // namespace

Status AppendWords(Conversion& all, const Fields& command,
                   google::protobuf::RepeatedPtrField<std::string>* out) {
  command.AppendTo(out);
  auto split = SplitCommand(command.text());
  if (!split.ok()) return command.Error(split.status().message());
  for (std::string& word : split->words) *out->Add() = std::move(word);
  if (split->dropped.size() > 1) {
    all.Warn(command, "as in Compose, the command ends before \"" +
                          Shortened(OneLine(split->dropped), 40) +
                          "\"; put that text in quotes, or run the command with sh -c");
  }
  return Status::Ok();
}

std::string WithLiteralBraces(const std::string& value) {
  const auto has = [&value](const char* part) { return value.contains(part); };
  if (!has("{{") || has(".Service.") || has(".Node.") || has(".Task.") ||
      templates::Expand(value, {}).ok())
    return value;
  return absl::StrReplaceAll(value, {{"{{", "{{`{{`}}"}});
}

Status ConvertContainer(Conversion& all, ServiceDraft& service) {
  const Fields& given = service.fields;
  pb::ContainerSpec& out = service.container();
  SWARM_RETURN_IF_ERROR(ConvertCommand(all, service));
  ConvertEnvironment(given["environment"], &out);
  ConvertNames(given, &out);
  given["labels"].InsertInto(out.mutable_labels());
  services::MoveLabelsToService(nullptr, &service.out.spec);
  model::SetStack(all.stack.name, out.mutable_labels());
  out.set_dir(given["working_dir"].text());
  out.set_user(given["user"].text());
  given["group_add"].AppendTo(out.mutable_groups());
  out.set_tty(given["tty"].flag());
  out.set_open_stdin(given["stdin_open"].flag());
  out.set_read_only(given["read_only"].flag());
  if (given["init"]) out.mutable_init()->set_value(given["init"].flag());
  out.set_stop_signal(given["stop_signal"].text());
  if (const Fields grace = given["stop_grace_period"]) {
    *out.mutable_stop_grace_period() = grace.duration();
  }
  given["sysctls"].InsertInto(out.mutable_sysctls());
  out.set_oom_score_adj(given["oom_score_adj"].integer());
  if (const Fields check = given["healthcheck"])
    ConvertHealthCheck(check, out.mutable_healthcheck());
  if (const Fields logging = given["logging"]) {
    service.task().mutable_log_driver()->set_name(logging["driver"].text());
    logging["options"].InsertInto(service.task().mutable_log_driver()->mutable_options());
  }
  if (const Fields word = given["isolation"]; !word.text().empty()) {
    pb::ContainerSpec::Isolation isolation{};
    if (!pb::ContainerSpec::Isolation_Parse("ISOLATION_" + ToUpper(word.text()), &isolation)) {
      return word.Error(service.Path("isolation") + " must be default, process or hyperv, not " +
                        word.text());
    }
    out.set_isolation(isolation);
  }
  return ConvertUlimits(given["ulimits"], &out);
}

}  // namespace swarm::ctl::convert
