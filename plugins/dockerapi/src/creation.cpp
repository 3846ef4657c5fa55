#include "creation.h"

#include <algorithm>
#include <future>
#include <utility>

#include "answers.h"
#include "base/json.h"
#include "everywhere.h"
#include "order.h"
#include "registry/reference.h"
#include "sites.h"

namespace swarm::dockerapi {
namespace {

constexpr std::chrono::minutes kToPull{30};

// Keeps the sites for which `fits(engine)`.
template <class Fits>
void Keep(Sites* sites, Fits fits) {
  Sites kept;
  for (std::size_t i = 0; i < sites->engines.size(); ++i) {
    if (!fits(*sites->engines[i])) continue;
    kept.engines.push_back(sites->engines[i]);
    kept.all.push_back(std::move(sites->all[i]));
  }
  sites->engines = std::move(kept.engines);
  sites->all = std::move(kept.all);
}

Status NobodyAnswers(const Sites& sites) {
  return {Code::kUnavailable, "there is no engine to take it" + sites.silence};
}

Status Pull(Engine& engine, const std::string& image, std::string_view platform) {
  SWARM_ASSIGN_OR_RETURN(const auto reference, registry::ParseReference(image));
  engine::Request request = engine::Request::Post("/images/create");
  request.query = {{"fromImage", reference.registry + "/" + reference.repository},
                   {"tag", reference.digest.empty() ? reference.tag : reference.digest}};
  if (!platform.empty()) request.query.emplace_back("platform", platform);
  const auto refusal = std::make_shared<std::string>();
  const auto promise = std::make_shared<std::promise<Status>>();
  auto end = promise->get_future();
  engine::JsonStream stream;
  stream.object = [refusal](nlohmann::json& line) {
    if (std::string error = TextIn(line, "error"); !error.empty()) *refusal = std::move(error);
  };
  stream.done = [refusal, promise](const engine::Reply& reply) {
    promise->set_value(!reply.ok()        ? reply.status
                       : refusal->empty() ? Status::Ok()
                                          : Status(Code::kUnavailable, *refusal));
  };
  const auto pull = std::make_shared<HeldCall>();
  engine.Listen(std::move(request), std::move(stream), pull);
  if (end.wait_for(kToPull) != std::future_status::ready) pull->Cancel();
  return end.get();
}

class Creation {
 public:
  Creation(Api& api, const Request& request) : api_(api), request_(request) {}

  Result<Answer> Make() {
    SWARM_ASSIGN_OR_RETURN(Json body, BodyOf(request_));
    SWARM_ASSIGN_OR_RETURN(order_, ReadOrder(api_.engines->Ready(), &body));
    request_.body = base::WriteJson(body);
    name_ = request_.Query("name");
    sites_ = LookAround(api_, order_.needs);
    if (!order_.engine.empty()) {
      Keep(&sites_, [this](const Engine& engine) { return IsCalled(engine, order_.engine); });
    }
    SWARM_ASSIGN_OR_RETURN(Answer answer, Try());
    if (LacksImage(answer)) {
      SWARM_ASSIGN_OR_RETURN(answer, WithImage(std::move(answer)));
    }
    return WithWarnings(std::move(answer));
  }

 private:
  static bool LacksImage(const Answer& answer) {
    return answer.status == 404 && answer.body.find("No such image") != answer.body.npos;
  }

  // Chooses an engine and creates the container there.
  Result<Answer> Try() {
    if (sites_.all.empty()) return NobodyAnswers(sites_);
    SWARM_ASSIGN_OR_RETURN(const Underway::Ticket ticket,
                           api_.underway.Choose(sites_.since, [this](const auto& missing) {
                             return ChooseWith(missing);
                           }));
    auto answer = engine_->Pass(request_, kLongPatience);
    const bool made = answer.ok() && answer->status == 201;
    api_.underway.End(ticket, made ? TextIn(base::ParseJson(answer->body), "Id") : "");
    return answer;
  }

  // `missing`: what is being created at the same time.
  Result<Underway::Entry> ChooseWith(const std::list<Underway::Entry>& missing) {
    for (const Underway::Entry& entry : missing) {
      for (std::size_t i = 0; i < sites_.engines.size(); ++i) {
        if (sites_.engines[i]->address() != entry.engine) continue;
        auto& containers = sites_.all[i].containers;
        const bool listed =
            !entry.container.id.empty() &&
            std::any_of(containers.begin(), containers.end(),
                        [&entry](const auto& one) { return one.id == entry.container.id; });
        if (!listed) containers.push_back(entry.container);
      }
    }
    for (const Site& site : sites_.all) {
      for (const Resident& container : site.containers) {
        if (!name_.empty() && container.name == name_) return NameIsTaken(name_, container.id);
      }
    }
    SWARM_ASSIGN_OR_RETURN(const std::size_t place, Choose(order_.needs, sites_.all));
    engine_ = sites_.engines[place];
    Resident itself;
    itself.name = name_;
    itself.ports = order_.needs.ports;
    itself.nano_cpus = order_.needs.nano_cpus;
    itself.memory = order_.needs.memory;
    return Underway::Entry{engine_->address(), std::move(itself), std::nullopt};
  }

  // `refusal`: of the chosen engine, which lacks the image. Clients that hear it fetch the image to
  // all engines, with the user's login.
  Result<Answer> WithImage(Answer refusal) {
    const auto having = FindAll(*api_.engines, Thing::kImage, order_.image);
    // A registry knows nothing of images that were only built or loaded here, or something else.
    const bool is_known =
        !having.ok() || std::any_of(having->begin(), having->end(), [](const Found& found) {
          const Json about = base::ParseJson(found.about);
          const Json* digests = FindField(about, "RepoDigests");
          return digests != nullptr && !digests->empty();
        });
    if (is_known && Pull(*engine_, order_.image, request_.Query("platform")).ok()) {
      return engine_->Pass(request_, kLongPatience);
    }
    if (!having.ok()) return refusal;
    Keep(&sites_, [&having](const Engine& engine) {
      return std::any_of(having->begin(), having->end(),
                         [&engine](const Found& found) { return found.engine.get() == &engine; });
    });
    auto answer = Try();
    return answer.ok() ? std::move(answer) : Result<Answer>(std::move(refusal));
  }

  Answer WithWarnings(Answer answer) const {
    if (order_.warnings.empty() || answer.status != 201) return answer;
    Json body = base::ParseJson(answer.body);
    if (!body.is_object()) return answer;
    if (!body["Warnings"].is_array()) body["Warnings"] = Json::array();
    for (const std::string& warning : order_.warnings) body["Warnings"].push_back(warning);
    answer.body = base::WriteJson(body);
    return answer;
  }

  Api& api_;
  Request request_;
  Order order_;
  std::string name_;
  Sites sites_;
  EnginePtr engine_;  // that was chosen last
};

Result<Answer> CreateSomewhere(Api& api, Request request, Json body, Needs needs) {
  const Place place = PlaceOf(TextIn(body, "Name"));
  if (const Json* labels = FindField(body, "Labels"); labels != nullptr) {
    needs.project = TextIn(*labels, "com.docker.compose.project");
  }
  Sites sites = LookAround(api, needs);
  if (!place.engine.empty()) {
    Keep(&sites, [&place](const Engine& engine) { return IsCalled(engine, place.engine); });
    if (sites.all.empty()) {
      return Status(Code::kNotFound, "no engine is called " + place.engine + sites.silence);
    }
  }
  if (sites.all.empty()) return NobodyAnswers(sites);
  SWARM_ASSIGN_OR_RETURN(const std::size_t chosen, Choose(needs, sites.all));
  if (!place.name.empty()) body["Name"] = place.name;
  request.body = base::WriteJson(body);
  return sites.engines[chosen]->Pass(request, kLongPatience);
}

}  // namespace

Result<Answer> CreateContainer(Api& api, const Request& request, const std::string&) {
  return Creation(api, request).Make();
}

Result<Answer> CreateNetworkSomewhere(Api& api, const Request& request, Json body) {
  Needs needs;
  needs.networks = {PlaceOf(TextIn(body, "Name")).name};
  return CreateSomewhere(api, request, std::move(body), std::move(needs));
}

Result<Answer> CreateVolumeSomewhere(Api& api, const Request& request, Json body) {
  Needs needs;
  needs.volumes = {PlaceOf(TextIn(body, "Name")).name};
  return CreateSomewhere(api, request, std::move(body), std::move(needs));
}

Status NameIsTaken(const std::string& name, const std::string& container) {
  return {Code::kAlreadyExists,
          "Conflict. The container name \"/" + name + "\" is already in use" +
              (container.empty() ? "" : " by container \"" + container + "\"") +
              ". You have to remove (or rename) that container to be able to reuse that name."};
}

}  // namespace swarm::dockerapi
