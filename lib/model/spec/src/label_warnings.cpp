#include "service/label_warnings.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>

#include "base/strings.h"
#include "conditions/internal_labels.h"
#include "gotext/gotext.h"
#include "model/service.h"

namespace swarm::services {
namespace {

namespace pb = ::docker::swarmkit::v1;
using Listed = LabelList::Label;
using LabelMap = option::Labels;
using option::Declaration;

constexpr std::size_t kMostWarnings = 10;
constexpr std::size_t kLongestShown = 80;

struct LabelPlaceInfo {
  Listed::Place place;
  option::Place bit;
  std::string_view noun;
  std::string_view how;
};
constexpr std::array<LabelPlaceInfo, 3> kPlaces = {{
    {Listed::SERVICE, option::kService, "the service",
     "--label, or deploy.labels in a Compose file; in an update, --label-add"},
    {Listed::CONTAINER, option::kContainer, "the containers",
     "--container-label, or labels in a Compose file"},
    {Listed::NODE, option::kNode, "a node", "`swarmctl node update NODE --label-add`"},
}};

bool AnyIsOwn(const LabelMap& labels) {
  return std::any_of(labels.begin(), labels.end(),
                     [](const auto& label) { return label.first.starts_with(option::kPrefix); });
}

bool IsListed(const LabelList& known, std::string_view key, Listed::Place place) {
  return std::ranges::any_of(known.labels(), [&](const Listed& one) {
    return one.place() == place && Declaration{.key = one.key()}.Covers(key);
  });
}

// A flag that is "false" needs no plugin, because it asks for the default behaviour.
bool IsTurnedOff(const Declaration* own, std::string_view value) {
  return own != nullptr && own->type == option::Type::kFlag && value == "false";
}

std::string ShownLabel(const std::string& key) {
  const bool plain = key.size() <= kLongestShown &&
                     std::ranges::all_of(key, [](char c) { return c > ' ' && c <= '~'; });
  return plain ? key : gotext::Quote(key.substr(0, kLongestShown));
}

std::string HowToLoad(std::string_view plugin) {
  return "add {use: " + std::string(plugin) +
         "} to plugins.components in the YAML file of each manager, beside {use: defaults}, and "
         "restart them";
}

// Returns why the plugin ignores this service although its label is valid, or "".
std::string WhyUnfit(std::string_view plugin, const pb::ServiceSpec& spec) {
  const bool job = model::Of(spec).IsJob();
  if (plugin == option::kRebalance.plugin && (job || spec.has_global())) {
    return "only the tasks of replicated services are moved; remove it";
  }
  if (plugin != option::kImageUpdates.plugin) return "";
  if (job) return "a new image would run the job again; remove it";
  const std::string& image = spec.task().container().image();
  const std::size_t digest = image.find('@');
  const std::string_view name = std::string_view(image).substr(0, digest);
  const bool tagged = name.find(':', name.rfind('/') + 1) != std::string_view::npos;
  if (digest == std::string::npos || tagged) return "";
  return "the image has a digest and no tag to follow; write it as NAME:TAG";
}

const LabelList& KnownOrOwn(const LabelList* known) {
  static const LabelList own = LabelsWithoutPlugins();
  return known != nullptr ? *known : own;
}

const LabelMap& LabelsAt(const pb::ServiceSpec& spec, Listed::Place place) {
  return place == Listed::SERVICE ? spec.annotations().labels() : spec.task().container().labels();
}

// Why a label has no effect.
struct LabelFault {
  std::string why;          // the end of the sentence, or "" if the label takes effect
  bool is_mistake = false;  // no change to the cluster would give it an effect
};

class LabelJudge {
 public:
  // `service` is null if the labels belong to a node.
  LabelJudge(const LabelList* known, const pb::ServiceSpec* service)
      : leader_answered_(known != nullptr), known_(KnownOrOwn(known)), service_(service) {}

  void CheckLabels(const LabelMap& labels, Listed::Place place) {
    std::map<std::string, std::string> sorted;
    for (const auto& [key, value] : labels) {
      if (key.starts_with(option::kPrefix)) sorted.emplace(key, value);
    }
    for (const auto& [key, value] : sorted) {
      // Limit the warnings, because the search for a similar name is slow.
      if (count_ == kMostWarnings) {
        truncated_ = true;
        return;
      }
      std::string why = FaultOf(key, value, kPlaces[place]).why;
      if (why.empty()) continue;
      ++count_;
      keys_by_reason_[std::move(why)].push_back(ShownLabel(key));
    }
  }

  std::vector<std::string> Warnings() const {
    std::vector<std::string> out;
    for (const auto& [why, keys] : keys_by_reason_) {
      const bool one = keys.size() == 1;
      out.push_back((one ? "the label " : "the labels ") + base::Join(keys, ", ") +
                    (one ? " has" : " have") + " no effect" + why);
    }
    std::ranges::sort(out);
    if (truncated_) out.emplace_back("further labels were not checked; fix these first");
    return out;
  }

  LabelFault FaultOf(const std::string& key, const std::string& value,
                     const LabelPlaceInfo& here) const {
    const Declaration* own = option::Find(key);
    const bool own_here = own != nullptr && (own->places & here.bit) != 0;
    const bool listed = IsListed(known_, key, here.place);
    if (!listed && !own_here) return WhyUnknown(key, own, here);
    if (IsTurnedOff(own, value)) return {};
    if (own_here && own->type == option::Type::kFlag && value != "true") {
      return {" with this value; write true or false", true};
    }
    const std::string plugin(own_here ? own->plugin : "");
    if (!listed) return {WhyNotListed(plugin)};
    const std::string unfit = service_ != nullptr ? WhyUnfit(plugin, *service_) : "";
    return {unfit.empty() ? "" : ": " + unfit};
  }

 private:
  std::string WhyNotListed(const std::string& plugin) const {
    if (plugin.empty()) return ": the leader's release does not know it; upgrade the managers";
    if (leader_answered_)
      return ": the leader lacks the plugin " + plugin + "; " + HowToLoad(plugin);
    // No warning: clients already warn of the missing plugin when they check the service's volumes.
    if (plugin == option::kVolumes.plugin) return "";
    return " unless a swarmd with the plugin " + plugin +
           " leads, and the leader has not reported its plugins";
  }

  LabelFault WhyUnknown(const std::string& key, const Declaration* own,
                        const LabelPlaceInfo& here) const {
    if (IsWrittenLabel(key)) {
      return {" here: only swarmd and swarmctl write such a label; remove it"};
    }
    for (const LabelPlaceInfo& other : kPlaces) {
      const bool belongs =
          (own != nullptr && (own->places & other.bit) != 0) || IsListed(known_, key, other.place);
      if (!belongs) continue;
      return {fmt::format(" on {}, only on {}; use {}", here.noun, other.noun, other.how), true};
    }
    if (own != nullptr && (own->places & (option::kCluster | option::kPayload)) != 0) {
      return {fmt::format(" on {}; docs/reference/labels.md says where it belongs", here.noun),
              true};
    }
    const std::string nearest = Nearest(key);
    const std::string start = ": no loaded plugin knows such a label; ";
    if (nearest.empty()) return {start + "load the plugin that reads it, or remove it"};
    return {start + "did you mean " + nearest + "?", true};
  }

  // Returns a user-settable label of which `key` could be a typo, or "".
  std::string Nearest(const std::string& key) const {
    if (key.size() > kLongestShown) return "";
    const std::string lower = base::ToLower(key);
    std::string out;
    std::size_t least = std::min<std::size_t>((key.size() - option::kPrefix.size()) / 3, 3) + 1;
    std::string extended;  // swarm.backup, for swarm.backup-exclude
    const auto consider = [&](std::string_view name) {
      if (lower.starts_with(name) && name.size() > extended.size() &&
          std::string_view("._-").contains(lower[name.size()]))
        extended = name;
      const std::size_t distance = base::EditDistance(lower, name);
      if (distance >= least || name.ends_with('.')) return;
      least = distance;
      out = name;
    };
    for (const Declaration* own : option::All()) {
      if (!own->written) consider(own->key);
    }
    for (const Listed& one : known_.labels()) {
      if (option::Find(one.key()) == nullptr) consider(one.key());
    }
    return out.empty() ? extended : out;
  }

  const bool leader_answered_;
  const LabelList& known_;
  const pb::ServiceSpec* const service_;
  std::map<std::string, std::vector<std::string>> keys_by_reason_;
  std::size_t count_ = 0;
  bool truncated_ = false;
};

}  // namespace

bool IsWrittenLabel(std::string_view label) {
  if (const Declaration* own = option::Find(label)) return own->written;
  return std::ranges::any_of(conditions::InternalLabels(), [label](const auto& internal) {
    return Declaration{.key = internal.key}.Covers(label);
  });
}

LabelList LabelsWithoutPlugins() {
  LabelList out;
  for (const Declaration* own : option::All()) {
    for (const LabelPlaceInfo& words : kPlaces) {
      if (!own->plugin.empty() || (own->places & words.bit) == 0) continue;
      Listed* label = out.add_labels();
      label->set_key(std::string(own->key));
      label->set_place(words.place);
    }
  }
  return out;
}

bool HasOwnLabels(const pb::ServiceSpec& spec) {
  return AnyIsOwn(spec.annotations().labels()) || AnyIsOwn(spec.task().container().labels());
}

bool HasOwnLabels(const pb::NodeSpec& spec) { return AnyIsOwn(spec.annotations().labels()); }

Status CheckOwnLabels(const pb::ServiceSpec& spec, const LabelList* known,
                      std::initializer_list<const pb::ServiceSpec*> earlier) {
  // The search for a similar name is slow.
  constexpr std::size_t kMostUnknown = 100;
  std::size_t unknown = 0;
  const LabelJudge judge(known, &spec);
  for (const Listed::Place place : {Listed::SERVICE, Listed::CONTAINER}) {
    for (const auto& label : LabelsAt(spec, place)) {
      const auto has_it = [&](const pb::ServiceSpec* other) {
        if (other == nullptr) return false;
        const auto found = LabelsAt(*other, place).find(label.first);
        return found != LabelsAt(*other, place).end() && found->second == label.second;
      };
      if (!label.first.starts_with(option::kPrefix) || std::ranges::any_of(earlier, has_it))
        continue;
      const LabelFault fault = judge.FaultOf(label.first, label.second, kPlaces[place]);
      if (fault.is_mistake || (!fault.why.empty() && ++unknown > kMostUnknown)) {
        return {Code::kInvalidArgument,
                fmt::format("label {} of service {} would have no effect{}",
                            ShownLabel(label.first), spec.annotations().name(), fault.why)};
      }
    }
  }
  return Status::Ok();
}

void MoveLabelsToService(const LabelList* known, pb::ServiceSpec* spec) {
  const auto belongs_to_service = [&list = KnownOrOwn(known)](const std::string& key) {
    if (const Declaration* own = option::Find(key))
      return !own->written &&
             (own->places & (option::kService | option::kContainer)) == option::kService;
    return IsListed(list, key, Listed::SERVICE) && !IsListed(list, key, Listed::CONTAINER);
  };
  if (!AnyIsOwn(spec->task().container().labels())) return;
  LabelMap& from = *spec->mutable_task()->mutable_container()->mutable_labels();
  LabelMap& to = *spec->mutable_annotations()->mutable_labels();
  for (auto label = from.begin(); label != from.end();) {
    const bool moves =
        belongs_to_service(label->first) && to.insert(*label).first->second == label->second;
    label = moves ? from.erase(label) : std::next(label);
  }
}

std::vector<std::string> LabelWarnings(const pb::ServiceSpec& spec, const LabelList* known) {
  LabelJudge judge(known, &spec);
  judge.CheckLabels(spec.annotations().labels(), Listed::SERVICE);
  judge.CheckLabels(spec.task().container().labels(), Listed::CONTAINER);
  return judge.Warnings();
}

std::vector<std::string> LabelWarnings(const pb::NodeSpec& spec, const LabelList* known) {
  LabelJudge judge(known, nullptr);
  judge.CheckLabels(spec.annotations().labels(), Listed::NODE);
  return judge.Warnings();
}

}  // namespace swarm::services
