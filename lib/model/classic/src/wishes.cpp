#include "classic/wishes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/json.h"

namespace swarm::classic {
namespace {

constexpr std::size_t kMaxExpressions = 100;

enum class Kind : unsigned char { kAffinity, kConstraint, kWhitelist };
struct Source {
  Kind kind;
  std::string_view label;   // the label whose value is a JSON list of expressions
  std::string_view prefix;  // the prefix of an environment entry that holds an expression
};
constexpr Source kSources[] = {
    {Kind::kAffinity, "com.docker.swarm.affinities", "affinity:"},
    {Kind::kConstraint, "com.docker.swarm.constraints", "constraint:"},
    {Kind::kWhitelist, "com.docker.swarm.whitelists", "whitelist:"},
};

// "node==a|b" names the nodes a and b.
std::vector<std::string> NamesIn(std::string_view text) {
  const std::size_t at = std::min(text.find("=="), text.find("!="));
  if (at != std::string_view::npos) text.remove_prefix(at + 2);
  std::vector<std::string> out;
  while (true) {
    const std::size_t end = text.find('|');
    out.emplace_back(text.substr(0, end));
    if (end == std::string_view::npos) return out;
    text.remove_prefix(end + 1);
  }
}

class Reader {
 public:
  Status Add(Kind kind, std::string_view text) {
    if (++count_ > kMaxExpressions) {
      return {Code::kInvalidArgument, "there may be at most " + std::to_string(kMaxExpressions) +
                                          " affinities, constraints and whitelists"};
    }
    SWARM_ASSIGN_OR_RETURN(Expression expression, ParseExpression(text));
    if (kind == Kind::kWhitelist) {
      wishes.whitelists.push_back(NamesIn(text));
    } else {
      (kind == Kind::kAffinity ? wishes.affinities : wishes.constraints)
          .push_back(std::move(expression));
    }
    return Status::Ok();
  }

  template <class Labels>
  Status AddLabels(const Labels& labels) {
    for (const Source& source : kSources) {
      const auto label = labels.find(std::string(source.label));
      if (label == labels.end()) continue;
      const auto list = base::ParseJson(label->second);
      if (!list.is_array()) return NotAListError(source);
      for (const auto& entry : list) {
        if (!entry.is_string()) return NotAListError(source);
        SWARM_RETURN_IF_ERROR(Add(source.kind, entry.template get_ref<const std::string&>()));
      }
    }
    return Status::Ok();
  }

  Status AddEnvironment(const pb::ContainerSpec& container) {
    for (const std::string& entry : container.env()) {
      for (const Source& source : kSources) {
        if (!entry.starts_with(source.prefix)) continue;
        SWARM_RETURN_IF_ERROR(
            Add(source.kind, std::string_view(entry).substr(source.prefix.size())));
      }
    }
    return Status::Ok();
  }

  Wishes wishes;

 private:
  static Status NotAListError(const Source& source) {
    return {Code::kInvalidArgument, "label " + std::string(source.label) +
                                        " must be a JSON list of expressions, such as "
                                        "[\"image==nginx*\"]"};
  }
  std::size_t count_ = 0;
};

}  // namespace

std::optional<LabelEntry> AsLabelEntry(std::string_view environment) {
  for (const Source& source : kSources) {
    if (!environment.starts_with(source.prefix)) continue;
    return LabelEntry{source.label, environment.substr(source.prefix.size())};
  }
  return std::nullopt;
}

Result<Wishes> WishesOf(const pb::Annotations& service, const pb::ContainerSpec& container) {
  Reader reader;
  SWARM_RETURN_IF_ERROR(reader.AddLabels(service.labels()));
  SWARM_RETURN_IF_ERROR(reader.AddLabels(container.labels()));
  SWARM_RETURN_IF_ERROR(reader.AddEnvironment(container));
  return std::move(reader.wishes);
}

Status CheckWishes(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored) {
  const auto error_of = [](const pb::ServiceSpec& its) {
    return WishesOf(its.annotations(), its.task().container()).status();
  };
  Status error = error_of(spec);
  // A service that was stored before the plugin was loaded can still be scaled and stopped.
  if (!error.ok() && stored && error_of(*stored) == error) return Status::Ok();
  return error;
}

}  // namespace swarm::classic
