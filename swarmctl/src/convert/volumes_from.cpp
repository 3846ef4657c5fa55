// The key `volumes_from` of a service. model/lenders.h says what the nodes add.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "convert/conversion.h"
#include "model/lenders.h"

namespace swarm::ctl::convert {
namespace {

constexpr std::size_t kMostServicesInVolumesFrom = 50;

// One entry of `volumes_from`.
struct Loan {
  Fields given;
  ServiceDraft* lender = nullptr;
  bool read_only = false;
};

// The entry is "SERVICE[:MODE]" or "container:NAME[:MODE]".
Result<Loan> ReadLoan(const Fields& given, const std::string& path, Drafts& drafts) {
  std::vector<std::string> words = base::Split(given.text(), ':');
  const bool is_container = words.size() > 1 && words[0] == "container";
  if (is_container) words.erase(words.begin());
  const std::string mode = words.size() > 1 ? words[1] : "rw";
  if (words[0].empty() || words.size() > 2 || (mode != "ro" && mode != "rw")) {
    return given.Error(
        fmt::format("{}: write SERVICE, SERVICE:ro or SERVICE:rw, not {}", path, given.text()));
  }
  for (auto& [key, other] : drafts) {
    const bool is_step = !other.out.pre_start_of.empty() && other.out.pre_start_of != key;
    if (!is_step && (is_container ? other.fields["container_name"].text() : key) == words[0])
      return Loan{given, &other, mode == "ro"};
  }
  if (!is_container) {
    return given.Error(fmt::format(
        "{}: service {} is not in the stack; define it, or enable its profile", path, words[0]));
  }
  return given.Error(
      fmt::format("{}: no service of this project has the container_name {}, and the mounts of "
                  "other containers are not known; declare its volumes with `external: true`, and "
                  "name them under volumes",
                  path, words[0]));
}

Status CheckLoan(const Loan& loan, const ServiceDraft& borrower) {
  const model::Service own = model::Of(borrower.out.spec);
  const model::Service other = model::Of(loan.lender->out.spec);
  const auto refuse = [&](std::string_view why) {
    return loan.given.Error(
        fmt::format("{}: service {} {}", borrower.Path("volumes_from"), loan.lender->key, why));
  };
  if (other.spec().has_replicated() && other.spec().replicated().replicas() == 0)
    return refuse("has no replicas, and so no volumes; give it one");
  if (other.IsDisposable())
    return refuse("keeps no volumes, because of swarm.volumes=disposable; remove that label");
  if (other.IsExclusive() && !loan.read_only)
    return refuse("allows no second writer, because of swarm.volumes=exclusive; add :ro");
  if (std::ranges::any_of(other.Mounts(), &model::Mount::templated))
    return refuse("has a template in the name of a volume; name the volumes under volumes");
  if (own.IsGlobal() && !other.IsGlobal())
    return refuse("does not run on every node; give both services the same deploy.mode");
  for (const std::string& constraint : own.task().placement().constraints()) {
    if (!std::ranges::contains(other.task().placement().constraints(), constraint))
      return refuse("chooses the node of both services; give it the constraint " + constraint);
  }
  return Status::Ok();
}

// Copies the mounts at the paths that are not `taken` yet.
void CopyMounts(const Loan& loan, std::set<std::string>* taken, ServiceDraft& borrower) {
  const model::Service lender = model::Of(loan.lender->out.spec);
  const std::vector<model::Mount> mounts = lender.Mounts();
  for (int i = 0; i < std::ssize(mounts); ++i) {
    const model::Mount& mount = mounts[i];
    if (mount.Is(model::Mount::Kind::kMemory) || !taken->insert(mount.target()).second ||
        mount.Is(model::Mount::Kind::kAnonymous))
      continue;
    for (Bind bind : loan.lender->out.binds) {
      if (std::exchange(bind.mount, borrower.container().mounts_size()) == i)
        borrower.out.binds.push_back(std::move(bind));
    }
    pb::Mount& copy = *borrower.container().add_mounts() = mount.spec();
    copy.set_readonly(copy.readonly() || loan.read_only);
    // Only the lender's image fills its volumes.
    if (mount.Is(model::Mount::Kind::kVolume)) copy.mutable_volume_options()->set_nocopy(true);
    const std::string* rights = lender.TextOf(option::kDockerSocket);
    if (rights != nullptr && model::IsDockerSocket(mount.source()))
      option::kDockerSocket.Set(borrower.labels(), *rights);
  }
}

// Under Compose, secrets and configs with `file` are bind mounts, so they are lent too.
template <class References, class KeyOf>
void CopyFileUses(const Fields& definitions, const References& lent, KeyOf key_of,
                  References* own) {
  for (const auto& use : lent) {
    const auto has_target = [&use](const auto& one) {
      return one.file().name() == use.file().name();
    };
    if (definitions[key_of(use)]["file"] && std::ranges::none_of(*own, has_target))
      *own->Add() = use;
  }
}

class LoanConversion {
 public:
  LoanConversion(const Conversion& all, Drafts& drafts)
      : root_(all.project.root), drafts_(drafts) {}

  // Converts the service's lenders first, because they pass on what they have borrowed.
  Status Convert(ServiceDraft& service) {
    const Fields given = service.fields["volumes_from"];
    if (given.items().empty() || lenders_.contains(service.key)) return Status::Ok();
    const std::string path = service.Path("volumes_from");
    if (!open_.insert(service.key).second)
      return given.Error(path + " leads in a circle; remove one of its entries");
    if (std::max(open_.size(), given.items().size()) > kMostServicesInVolumesFrom)
      return TooMany(service);
    std::vector<Loan> loans;
    for (const config::Node& item : given.items()) {
      SWARM_ASSIGN_OR_RETURN(const Loan loan, ReadLoan(Fields(item), path, drafts_));
      // A step has the volumes of its service anyway.
      if (loan.lender != &service && loan.lender->key == service.out.pre_start_of) continue;
      SWARM_RETURN_IF_ERROR(Convert(*loan.lender));
      SWARM_RETURN_IF_ERROR(CheckLoan(loan, service));
      loans.push_back(loan);
    }
    open_.erase(service.key);
    CopyFiles(loans, service);
    return NameLenders(loans, service);
  }

 private:
  static Status TooMany(const ServiceDraft& service) {
    return service.fields["volumes_from"].Error(
        fmt::format("{} leads to more than {} services; name the volumes under volumes",
                    service.Path("volumes_from"), kMostServicesInVolumesFrom));
  }

  // The service's own mounts win, and then those of a later entry.
  void CopyFiles(const std::vector<Loan>& loans, ServiceDraft& service) const {
    std::set<std::string> taken;
    for (const model::Mount& mount : model::MountsOf(service.container()))
      taken.insert(mount.target());
    for (const Loan& loan : loans | std::views::reverse) {
      CopyMounts(loan, &taken, service);
      const pb::ContainerSpec& lent = loan.lender->container();
      CopyFileUses(
          root_["secrets"], lent.secrets(), [](const auto& use) { return use.secret_name(); },
          service.container().mutable_secrets());
      CopyFileUses(
          root_["configs"], lent.configs(), [](const auto& use) { return use.config_name(); },
          service.container().mutable_configs());
    }
  }

  Status NameLenders(const std::vector<Loan>& loans, ServiceDraft& service) {
    std::vector<model::Lender> all;
    const auto add = [&all](const std::string& name, bool read_only) {
      std::erase_if(all, [&name](const model::Lender& one) { return one.service == name; });
      all.push_back({.service = name, .read_only = read_only});
    };
    for (const Loan& loan : loans) {
      ServiceDraft& lender = *loan.lender;
      if (const auto further = lenders_.find(lender.key); further != lenders_.end()) {
        for (const model::Lender& one : further->second)
          add(one.service, one.read_only || loan.read_only);
      }
      add(lender.out.spec.annotations().name(), loan.read_only);
      service.out.needs.try_emplace(lender.key, Need{loan.given.place()}).first->second.lends =
          true;
      service.out.lenders.insert(lender.key);
      service.out.lenders.insert_range(lender.out.lenders);
      if (model::Of(lender.out.spec).IsJob())
        option::kLendsVolumes.Set(lender.container().mutable_labels(), "true");
    }
    if (all.size() > kMostServicesInVolumesFrom) return TooMany(service);
    if (!all.empty())
      option::kVolumesFrom.Set(service.container().mutable_labels(), model::FormatLenders(all));
    lenders_[service.key] = std::move(all);
    return Status::Ok();
  }

  const Fields root_;
  Drafts& drafts_;
  std::set<std::string> open_;
  std::map<std::string, std::vector<model::Lender>> lenders_;  // of the converted services, by key
};

}  // namespace

Status ConvertVolumesFrom(Conversion& all, Drafts& drafts) {
  LoanConversion conversion(all, drafts);
  for (auto& [key, service] : drafts) SWARM_RETURN_IF_ERROR(conversion.Convert(service));
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
