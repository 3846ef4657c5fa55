#include "stacks/print.h"

#include <absl/strings/str_cat.h>

#include "changes/compose_terms.h"
#include "manager/payloads.h"
#include "model/networking.h"
#include "output/output.h"
#include "rollout/plan_text.h"
#include "stacks/shipping.h"

namespace swarm::ctl {
namespace {

class PlanPrinter {
 public:
  void Line(const std::string& kind, const std::string& name, const std::string& outcome) {
    Line(absl::StrCat(kind, " ", name, " ", outcome));
  }
  void Line(const std::string& text) { absl::StrAppend(&text_, Escaped(text), "\n"); }
  void Detail(const std::string& text) { absl::StrAppend(&text_, "  ", Escaped(text), "\n"); }

  template <class Kind, class Payloads>
  void Writes(const Payloads& payloads) {
    for (const auto& write : payloads.writes) {
      const pb::Annotations& wanted = write.spec.annotations();
      if (IsProjectFile(wanted)) continue;
      if (write.stored == nullptr) {
        Line(Kind::kWord, wanted.name(), "would be created");
        continue;
      }
      Line(Kind::kWord, wanted.name(), "would be updated");
      const auto labels = DiffMessages(write.stored->spec().annotations(), wanted);
      for (const std::string& line : changes::InComposeTerms(labels)) Detail(line);
    }
  }

  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

}  // namespace

std::string PlanText(const Plan& plan, const std::set<std::string>& to_build) {
  PlanPrinter out;
  for (const NetworkStep& network : plan.networks) {
    out.Line("network", model::NameInStack(network.spec),
             model::IsSpare(network.spec) ? "would be created again" : "would be created");
  }
  out.Writes<Secrets>(plan.secrets);
  out.Writes<Configs>(plan.configs);
  for (const std::string& line : rollout::ServiceLines(plan, to_build)) out.Line(line);
  for (const auto* old : plan.secrets.obsolete) {
    if (!IsProjectFile(old->spec().annotations()))
      out.Line("secret", NameOf(*old), "would be removed");
  }
  for (const auto* old : plan.configs.obsolete)
    out.Line("config", NameOf(*old), "would be removed");
  for (const pb::Network* spare : plan.obsolete_networks)
    out.Line("network", NameOf(*spare), "would be removed");
  return out.text();
}

}  // namespace swarm::ctl
