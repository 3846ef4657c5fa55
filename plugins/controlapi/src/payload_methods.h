// The methods that secrets and configs have in common: named data that never changes, with labels
// that may. A Kind says what differs: types, words, valid data, who uses it, what answers show.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "answer.h"
#include "filters.h"
#include "pki/text_keys.h"
#include "planned_writes.h"
#include "registrar.h"
#include "service/validation.h"
#include "swarm/store_errors.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::controlapi {

template <class Kind>
struct PayloadMethods {
  using Object = typename Kind::Object;
  using Ptr = std::shared_ptr<const Object>;

  static std::string Word() { return Kind::kWord; }

  static Status MissingId() { return Invalid(Word() + " ID must be provided"); }

  static Result<Ptr> CreateNew(const typename Kind::CreateRequest& request, const std::string& id,
                               Transaction& tx) {
    auto object = std::make_shared<Object>();
    object->set_id(id);
    *object->mutable_spec() = request.spec();
    auto created = Create(tx, std::move(object));
    if (!store_errors::Is(created.status(), store_errors::kNameConflict)) return created;
    return Status(Code::kAlreadyExists,
                  Word() + " " + request.spec().annotations().name() + " already exists");
  }

  static Status CheckCreation(const Backend& backend, const typename Kind::CreateRequest& request) {
    if (!request.has_spec()) return InvalidRequest();
    SWARM_RETURN_IF_ERROR(services::CheckSecretName(request.spec().annotations().name()));
    return Kind::CheckContent(backend, request.spec());
  }

  static Status TryCreation(const Trial& trial, const typename Kind::CreateRequest& request) {
    SWARM_RETURN_IF_ERROR(CheckCreation(trial.backend, request));
    return CreateNew(request, trial.id, trial.tx).status();
  }

  static void OnCreate(Call call, std::shared_ptr<const typename Kind::CreateRequest> request) {
    if (const Status bad = CheckCreation(*call.backend, *request); !bad.ok())
      return call.reply(bad);
    std::string id = call.backend->NewObjectId();
    TransactObject<Object>(
        std::move(call),
        [request, id = std::move(id)](Transaction& tx) { return CreateNew(*request, id, tx); },
        Kind::Created);
  }

  static Result<Payload> OnGet(const Backend& backend, const typename Kind::GetRequest& request) {
    if (Kind::IdOf(request).empty()) return MissingId();
    const auto object = backend.store().Read()->template Get<Object>(Kind::IdOf(request));
    if (!object) return NotFound(Word(), Kind::IdOf(request));
    return Kind::Got(object);
  }

  static Result<Payload> OnList(const Backend& backend, const typename Kind::ListRequest& request) {
    const auto& f = request.filters();
    const By by = Union()
                      .Or(f.names(), By::Name)
                      .Or(f.name_prefixes(), By::NamePrefix)
                      .Or(f.id_prefixes(), By::IdPrefix)
                      .Done();
    const auto fits = [&f](const Object& object) {
      return !Kind::Hidden(object) && FitsLabels(f.labels(), object.spec().annotations().labels());
    };
    SWARM_ASSIGN_OR_RETURN(auto found, Select<Object>(*backend.store().Read(), by, fits));
    for (auto& object : found) object = Kind::Shown(std::move(object));
    return Kind::Listed(std::move(found));
  }

  static Result<Ptr> Change(const typename Kind::UpdateRequest& request, Transaction& tx) {
    const auto stored = tx.template Get<Object>(Kind::IdOf(request));
    if (!stored || Kind::Hidden(*stored)) return NotFound(Word(), Kind::IdOf(request));
    const auto& wanted = request.spec();
    const bool renamed = wanted.annotations().name() != stored->spec().annotations().name();
    const bool other_data =
        !wanted.data().empty() && !pki::EqualSecrets(wanted.data(), stored->spec().data());
    if (renamed || other_data) return Invalid("only updates to Labels are allowed");
    auto object = std::make_shared<Object>(*stored);
    *object->mutable_spec()->mutable_annotations()->mutable_labels() =
        wanted.annotations().labels();
    *object->mutable_meta()->mutable_version() = Kind::VersionOf(request);
    return Update(tx, std::move(object));
  }

  static bool IsComplete(const typename Kind::UpdateRequest& request) {
    return !Kind::IdOf(request).empty() && Kind::HasVersion(request) && request.has_spec();
  }

  static Status TryUpdate(const Trial& trial, const typename Kind::UpdateRequest& request) {
    return IsComplete(request) ? Change(request, trial.tx).status() : InvalidRequest();
  }

  static void OnUpdate(Call call, std::shared_ptr<const typename Kind::UpdateRequest> request) {
    if (!IsComplete(*request)) return call.reply(InvalidRequest());
    TransactObject<Object>(
        std::move(call), [request](Transaction& tx) { return Change(*request, tx); },
        Kind::Updated);
  }

  static Result<std::vector<std::string>> Users(const std::string& id, const Reader& reader) {
    std::vector<std::string> names;
    SWARM_RETURN_IF_ERROR(
        reader.ForEach<pb::Service>(Kind::Users(id), [&names](const pb::Service& service) {
          names.push_back(service.spec().annotations().name());
        }));
    return names;
  }

  static Status Remove(const std::string& id, Transaction& tx) {
    const auto stored = tx.template Get<Object>(id);
    if (!stored || Kind::Hidden(*stored)) {
      return {Code::kNotFound, "could not find " + Word() + " " + id};
    }
    if constexpr (requires { Kind::CheckNoVolumeUses(*stored, tx); }) {
      SWARM_RETURN_IF_ERROR(Kind::CheckNoVolumeUses(*stored, tx));
    }
    SWARM_ASSIGN_OR_RETURN(const auto users, Users(id, tx));
    if (users.empty()) return tx.template Remove<Object>(id);
    std::string text = Word() + " '" + stored->spec().annotations().name() +
                       "' is in use by the following service" + (users.size() > 1 ? "s" : "");
    for (std::size_t i = 0; i < users.size(); ++i) text += (i == 0 ? ": " : ", ") + users[i];
    return Invalid(text, Cause::kInUse);
  }

  static void OnRemove(Call call, std::shared_ptr<const typename Kind::RemoveRequest> request) {
    if (Kind::IdOf(*request).empty()) return call.reply(MissingId());
    Transact(
        std::move(call), [request](Transaction& tx) { return Remove(Kind::IdOf(*request), tx); },
        [] { return Payload::Of(typename Kind::RemoveResponse()); });
  }

  static void Register(Registrar& registrar) {
    registrar.Write(Kind::kCreate, OnCreate);
    registrar.Read(Kind::kGet, OnGet);
    registrar.Write(Kind::kUpdate, OnUpdate);
    registrar.Read(Kind::kList, OnList);
    registrar.Write(Kind::kRemove, OnRemove);
  }
};

}  // namespace swarm::controlapi
