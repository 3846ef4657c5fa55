#include "finder.h"

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "base/json.h"
#include "http/transport.h"

namespace swarm::dockerapi {
namespace {

struct ThingWords {
  const char* path;  // before its name
  const char* path_end;
  const char* id;  // fields of its description
  const char* name;
  const char* before;  // and after the name, if there is none
  const char* after;
};
constexpr std::array<ThingWords, 5> kThings = {{
    {"/containers/", "/json", "Id", "Name", "No such container: ", ""},
    {"/exec/", "/json", "ID", "ID", "No such exec instance: ", ""},
    {"/images/", "/json", "Id", "Id", "No such image: ", ""},
    {"/volumes/", "", "Name", "Name", "get ", ": no such volume"},
    {"/networks/", "", "Id", "Name", "network ", " not found"},
}};

const ThingWords& WordsFor(Thing thing) { return kThings.at(static_cast<std::size_t>(thing)); }

// How well it fits what the client said.
enum class Match : unsigned char { kId, kName, kBeginning };

struct Suspect {
  Match match;
  Found found;
};

std::optional<Suspect> ReadSuspect(Thing thing, const std::string& wanted, const Said& said) {
  if (!said.reply.ok()) return std::nullopt;
  const Json about = base::ParseJson(said.reply.body);
  if (TextIn(about, WordsFor(thing).id).empty()) return std::nullopt;
  // A network that all nodes share belongs to the cluster.
  if (thing == Thing::kNetwork && TextIn(about, "Scope") != "local") return std::nullopt;
  Suspect out;
  out.found = {said.engine, TextIn(about, WordsFor(thing).id), TextIn(about, WordsFor(thing).name),
               said.reply.body};
  std::string& name = out.found.name;
  if (name.starts_with('/')) name.erase(0, 1);
  out.match = out.found.id == wanted ? Match::kId
              : name == wanted       ? Match::kName
                                     : Match::kBeginning;
  return out;
}

// An engine's own refusal, such as for a beginning that several IDs have, or an answer that makes
// no sense.
Status RefusalIn(Thing thing, const std::vector<Said>& all) {
  for (const Said& said : all) {
    if (said.reply.ok() && TextIn(base::ParseJson(said.reply.body), WordsFor(thing).id).empty()) {
      return said.engine->Unreadable(said.reply);
    }
    const int status = said.reply.http_status;
    if (status >= 400 && status != 404)
      return {said.reply.status.code(), said.reply.engine_message};
  }
  return Status::Ok();
}

template <class T>
T Wait(const std::function<void(Function<void(T)>)>& begin) {
  auto promise = std::make_shared<std::promise<T>>();
  auto result = promise->get_future();
  begin([promise](T value) { promise->set_value(std::move(value)); });
  return result.get();
}

}  // namespace

Place PlaceOf(std::string_view text) {
  if (text.starts_with('/')) text.remove_prefix(1);
  const std::size_t slash = text.find('/');
  if (slash == text.npos) return {"", std::string(text)};
  return {std::string(text.substr(0, slash)), std::string(text.substr(slash + 1))};
}

bool IsCalled(const Engine& engine, std::string_view name) {
  return engine.name() == name || engine.node_id() == name;
}

std::string Silence(Engines& engines, const std::vector<Said>& said) {
  std::string names;
  for (const Said& one : said) {
    if (one.reply.http_status != 0 || one.reply.failure == engine::Failure::kCancelled) continue;
    names += (names.empty() ? " (" : ", ") + engines.NameOf(*one.engine);
  }
  for (const std::string& address : engines.Lost())
    names += (names.empty() ? " (" : ", ") + address;
  if (names.empty()) return "";
  return names + (names.find(',') == names.npos ? " does not answer)" : " do not answer)");
}

void FindAll(Engines& engines, Thing thing, const std::string& text,
             Function<void(Result<std::vector<Found>>)> done) {
  // Names of images have slashes themselves.
  const Place place = thing == Thing::kImage ? Place{"", text} : PlaceOf(text);
  const ThingWords& words = WordsFor(thing);
  if (place.name.empty()) {
    return done(Status(Code::kNotFound, words.before + text + words.after));
  }
  Survey survey;
  // Nothing else has the same ID.
  if (thing == Thing::kContainer || thing == Thing::kExec) {
    survey.enough = [thing, name = place.name](const Said& said) {
      const auto suspect = name.size() == 64 ? ReadSuspect(thing, name, said) : std::nullopt;
      return suspect && suspect->match == Match::kId;
    };
  }
  const std::string path = words.path + http::Escape(place.name) + words.path_end;
  AskAll(
      engines.Ready(), [&path](const Engine&) { return engine::Request::Get(path); },
      std::move(survey),
      [&engines, thing, place, text, done = std::move(done)](const std::vector<Said>& all) mutable {
        std::vector<Found> found;
        Match best = Match::kBeginning;
        for (const Said& said : all) {
          auto suspect = ReadSuspect(thing, place.name, said);
          if (!suspect || (!place.engine.empty() && !IsCalled(*said.engine, place.engine))) {
            continue;
          }
          if (suspect->match < best) found.clear();
          if (suspect->match > best) continue;
          best = suspect->match;
          found.push_back(std::move(suspect->found));
        }
        if (!found.empty()) return done(std::move(found));
        if (const Status refusal = RefusalIn(thing, all); !refusal.ok()) return done(refusal);
        done(Status(Code::kNotFound,
                    WordsFor(thing).before + text + WordsFor(thing).after + Silence(engines, all)));
      });
}

void FindOne(Engines& engines, Thing thing, const std::string& text,
             Function<void(Result<Found>)> done) {
  FindAll(engines, thing, text,
          [&engines, text, done = std::move(done)](Result<std::vector<Found>> found) mutable {
            if (!found.ok()) return done(found.status());
            if (found->size() == 1) return done(std::move(found->front()));
            std::string names;
            for (const Found& one : *found) {
              names += (names.empty() ? "" : ", ") + engines.NameOf(*one.engine) + "/" + one.name;
            }
            done(Status(Code::kInvalidArgument, text + " is on several engines: " + names));
          });
}

Result<std::vector<Found>> FindAll(Engines& engines, Thing thing, const std::string& text) {
  return Wait<Result<std::vector<Found>>>(
      [&](auto done) { FindAll(engines, thing, text, std::move(done)); });
}

Result<Found> FindOne(Engines& engines, Thing thing, const std::string& text) {
  return Wait<Result<Found>>([&](auto done) { FindOne(engines, thing, text, std::move(done)); });
}

}  // namespace swarm::dockerapi
