#include "swarm/objects.h"

#include <vector>

namespace swarm::dockerapi {

template <class Kind>
Async<Result<ObjectPtr<Kind>>> Find(Manager& manager, const std::string& text) {
  const std::string word(Kind::kWord);
  // An empty text would match every ID as a prefix.
  if (text.empty()) co_return Status(Code::kInvalidArgument, "the name of a " + word + " is empty");
  typename Kind::GetRequest get;
  Kind::SetId(get, text);
  const auto got = co_await manager.Call(Kind::kGet, std::move(get));
  if (got.ok()) co_return ObjectPtr<Kind>(*got, &Kind::ObjectIn(**got));
  if (got.status().code() != Code::kNotFound) co_return got.status();
  for (int round = 0; round < 2; ++round) {
    const bool by_name = round == 0;
    typename Kind::ListRequest list;
    auto* filters = list.mutable_filters();
    *(by_name ? filters->add_names() : filters->add_id_prefixes()) = text;
    SWARM_CO_ASSIGN_OR_RETURN(const auto listed, co_await List<Kind>(manager, std::move(list)));
    std::vector<const typename Kind::Object*> found;
    for (const auto& object : Kind::ListIn(*listed)) {
      if (!by_name || Kind::NameOf(object) == text) found.push_back(&object);
    }
    if (found.size() == 1) co_return ObjectPtr<Kind>(listed, found.front());
    if (found.size() > 1) {
      co_return Status(Code::kInvalidArgument,
                       std::string(word).append(" ").append(text) + " is ambiguous (" +
                           std::to_string(found.size()) + " matches found)");
    }
  }
  co_return Status(Code::kNotFound, word + " " + text + " not found");
}

template Async<Result<ObjectPtr<Nodes>>> Find<Nodes>(Manager&, const std::string&);
template Async<Result<ObjectPtr<Services>>> Find<Services>(Manager&, const std::string&);
template Async<Result<ObjectPtr<Tasks>>> Find<Tasks>(Manager&, const std::string&);
template Async<Result<ObjectPtr<Secrets>>> Find<Secrets>(Manager&, const std::string&);
template Async<Result<ObjectPtr<Configs>>> Find<Configs>(Manager&, const std::string&);
template Async<Result<ObjectPtr<Networks>>> Find<Networks>(Manager&, const std::string&);
template Async<Result<ObjectPtr<Volumes>>> Find<Volumes>(Manager&, const std::string&);

}  // namespace swarm::dockerapi
