// The keys `post_start` and `pre_stop` of a service.
#include "model/hooks.h"

#include <absl/strings/str_replace.h>
#include <fmt/core.h>

#include <string>
#include <utility>
#include <vector>

#include "convert/conversion.h"
#include "model/options.h"

namespace swarm::ctl::convert {
namespace {

// Nodes expand templates in variables, but not in commands.
std::string WithoutTemplates(const std::string& text) {
  return absl::StrReplaceAll(text, {{"{{", "{{`{{`}}"}});
}

Result<model::Hook> ToHook(Conversion& all, const Fields& given, const std::string& path) {
  model::Hook hook{.user = WithoutTemplates(given["user"].text()),
                   .working_dir = WithoutTemplates(given["working_dir"].text()),
                   .privileged = given["privileged"].flag()};
  google::protobuf::RepeatedPtrField<std::string> words;
  SWARM_RETURN_IF_ERROR(AppendWords(all, given["command"], &words));
  if (words.empty() || words[0].empty())
    return given.Error(path + ".command is empty; name a program, or remove the hook");
  for (const std::string& word : words) hook.command.push_back(WithoutTemplates(word));
  if (!hook.working_dir.empty() && !hook.working_dir.starts_with('/'))
    return given["working_dir"].Error(path + ".working_dir must be an absolute path");
  for (const config::Entry& entry : given["environment"].entries()) {
    if (entry.key.empty() || entry.key.contains('='))
      return given["environment"].Error(path + ".environment has a variable without a valid name");
    hook.env.push_back(entry.key + "=" + WithLiteralBraces(entry.value.scalar));
  }
  return hook;
}

}  // namespace

Status ConvertHooks(Conversion& all, ServiceDraft& service) {
  for (const config::Entry& entry : service.fields["environment"].entries()) {
    if (!model::HookTimeOf(entry.key)) continue;
    return service.fields["environment"].Error(
        fmt::format("the variable {} has a name that is reserved for hooks; rename it", entry.key));
  }
  for (const auto& [key, time] : {std::pair("post_start", model::HookTime::kPostStart),
                                  std::pair("pre_stop", model::HookTime::kPreStop)}) {
    const Fields given = service.fields[key];
    if (given.items().size() > option::kPostStart.most) {
      return given.Error(fmt::format("{} has more than {} hooks; join some in a script",
                                     service.Path(key), option::kPostStart.most));
    }
    std::vector<model::Hook> hooks;
    for (const config::Node& item : given.items()) {
      SWARM_ASSIGN_OR_RETURN(hooks.emplace_back(), ToHook(all, Fields(item), service.Path(key)));
    }
    model::SetHooks(time, hooks, &service.container());
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
