// The descriptor of `autoscaler`.
#include "swarm/plugin.h"

#include <iterator>

#include "automation/label_admission.h"
#include "autoscaler.h"
#include "model/options.h"
#include "prometheus.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/known_labels.h"

namespace {

using swarm::SettingType;

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::int64_t kDay = 86'400 * kSecond;

constexpr swarm::SettingDescriptor kSettings[] = {
    {.key = "server",
     .type = SettingType::kString,
     .default_value = "",
     .help = "Address of the Prometheus server, such as http://prometheus:9090. It may contain a "
             "user and a password. Empty: services are scaled by CPU and memory only.",
     .secret = true},
    {"usage_from", SettingType::kChoice, "auto",
     "Where the CPU and memory of tasks come from: the reports of the nodes, or cAdvisor's series "
     "in Prometheus. auto: Prometheus if there is a server.",
     0, 0, "auto,nodes,prometheus"},
    {"interval", SettingType::kDuration, "15s", "How often the load is checked.", kSecond, kDay},
    {"timeout", SettingType::kDuration, "5s", "How long the server may take to answer a query.",
     kSecond / 10, kDay},
    {"window", SettingType::kDuration, "2m",
     "Usage is measured over this time, and older samples are ignored. With Prometheus, at least "
     "four times as long as its scrape interval.",
     5 * kSecond, kDay},
    {"tolerance", SettingType::kInteger, "10",
     "A load that differs from its target by at most this many percent changes nothing.", 0, 100},
    {"settle", SettingType::kDuration, "1m",
     "Time for new replicas to take over load. Until then there is no further increase.", 0, kDay},
    {"cooldown", SettingType::kDuration, "5m",
     "A service is scaled down only if fewer replicas would have been enough for this long. A "
     "service's label can override this.",
     0, kDay},
    {"selector", SettingType::kString, "",
     "Extra label matchers for cAdvisor's series, such as cluster=\"a\". Empty: none."},
};

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  namespace autoscaler = swarm::autoscaler;
  const swarm::Settings& settings = host.settings();
  const swarm::Duration window = settings.GetDuration("window");
  const autoscaler::PrometheusOptions server{settings.GetString("server"),
                                             settings.GetDuration("timeout"), window};
  const std::string& from = settings.GetString("usage_from");
  const bool from_nodes = from == "nodes" || (from == "auto" && server.url.empty());
  if (!from_nodes || !server.url.empty()) {
    SWARM_RETURN_IF_ERROR(autoscaler::CheckUrl(server.url).WithContext("setting server"));
  }
  auto* reports = from_nodes ? host.Find<swarm::usage::UsageReader>() : nullptr;
  if (from_nodes && reports == nullptr) {
    return swarm::Status(swarm::Code::kFailedPrecondition,
                         "nothing measures CPU and memory; add {use: usage} to plugins.components, "
                         "or name a Prometheus with the setting server");
  }
  const autoscaler::Options options{
      settings.GetDuration("interval"),
      settings.GetDuration("settle"),
      static_cast<double>(settings.GetInteger("tolerance")) / 100,
      {settings.GetDuration("cooldown"), window, settings.GetString("selector")}};
  return swarm::MakeComponent(
      host, {"autoscaler", {swarm::Table::kService}},
      [options, server, reports, author = swarm::automation::Author(host, "autoscaler"),
       &runtime = host.runtime()](swarm::ComponentContext& context) {
        return std::make_unique<autoscaler::Autoscaler>(
            context, options,
            server.url.empty() ? nullptr : autoscaler::MakePrometheus(runtime, server), reports,
            author);
      });
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateAdmission(swarm::InstanceContext& host) {
  return std::unique_ptr<swarm::Instance>(std::make_unique<swarm::automation::LabelAdmission>(
      [has_server =
           !host.settings().GetString("server").empty()](const swarm::pb::ServiceSpec& spec) {
        const auto scaling = swarm::autoscaler::ReadScaling(spec, {});
        if (!scaling.ok() || !scaling->has_value() || has_server) return scaling.status();
        for (const swarm::autoscaler::Metric& metric : (*scaling)->metrics) {
          if (metric.by_task) continue;
          return swarm::Status(swarm::Code::kInvalidArgument, swarm::autoscaler::kNeedsServer)
              .WithContext(metric.label + " of service " + spec.annotations().name());
        }
        return swarm::Status::Ok();
      }));
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateLabels(swarm::InstanceContext& /*host*/) {
  return swarm::option::DeclareOptionsOf("autoscaler");
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "orchestrator,usage", &Create},
    {swarm::Admission::kRole, swarm::Scope::kNode, "", "", &CreateAdmission},
    {swarm::KnownLabels::kRole, swarm::Scope::kNode, "", "", &CreateLabels},
};

}  // namespace

SWARM_PLUGIN(autoscaler) = {SWARM_PLUGIN_HEADER,      "autoscaler",
                            swarm::kSdkVersion,       "Scales services according to their load",
                            swarm::Maturity::kStable, kSettings,
                            std::size(kSettings),     kUnits,
                            std::size(kUnits)};
