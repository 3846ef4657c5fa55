// swarmctl secret and swarmctl config: create, inspect, ls, remove, update.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <type_traits>

#include "cli/command.h"
#include "cli/filters.h"
#include "cli/registration.h"
#include "domains/certificates.h"
#include "manager/payloads.h"
#include "manager/resolve.h"
#include "model/options.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "services/gateway_warnings.h"
#include "storage/payload_update.h"
#include "storage/payload_versions.h"
#include "swarmd/v1/gateway.calls.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

std::vector<Column> ColumnsOf(const pb::Secret&) {
  return {"ID", "Name", "Driver", "Created", {"Labels", Column::Use::kField}};
}
std::vector<Column> ColumnsOf(const pb::Config&) {
  return {"ID", "Name", "Created", {"Labels", Column::Use::kField}};
}

std::vector<std::string> RowOf(const pb::Secret& secret, std::string created) {
  const pb::Annotations& annotations = secret.spec().annotations();
  return {secret.id(), annotations.name(), secret.spec().driver().name(), std::move(created),
          PairText(annotations.labels(), ",")};
}
std::vector<std::string> RowOf(const pb::Config& config, std::string created) {
  const pb::Annotations& annotations = config.spec().annotations();
  return {config.id(), annotations.name(), std::move(created), PairText(annotations.labels(), ",")};
}

Status SetLabelsOfObject(Invocation& run, pb::Annotations* annotations) {
  for (const std::string& label : run.flags.Strings("label")) {
    const auto equal = label.find('=');
    if (equal == std::string::npos) return run.Misused("malformed label: " + label);
    (*annotations->mutable_labels())[Trim(label.substr(0, equal))] = Trim(label.substr(equal + 1));
  }
  return Status::Ok();
}

// The file is the second argument or --file. "" and "-" are the standard input.
Result<std::string> DataFileOf(Invocation& run) {
  if (run.arguments.size() < 2) return run.flags.String("file");
  if (!run.flags.Given("file")) return run.arguments[1];
  return run.Misused("the file is named twice: as an argument and by --file");
}

Result<std::string> ReadData(Invocation& run, std::string path) {
  if (path == "-") path.clear();
  auto data = run.environment.read(path);
  if (data.ok()) return data;
  return data.status().WithContext(path.empty() ? "Error reading content from STDIN"
                                                : "Error reading from file '" + path + "'");
}

template <class Kind>
Status WithUpdateHint(const Status& error, const std::string& name, const std::string& more = "") {
  return error.WithMessage(absl::StrCat(error.message(),
                                        "\nhint: to give it a new value, run `swarmctl ",
                                        Kind::kWord, " update ", Escaped(name), "`", more));
}

// As words: the name, and a file unless the data comes from standard input.
template <class Kind>
Status CreateObject(Invocation& run) {
  const std::string word = Kind::kWord;
  if (run.arguments.empty() || run.arguments.size() > 2) {
    return run.Misused("create command takes a unique " + word +
                       " name as an argument, and accepts " + word +
                       " data via stdin or via a file");
  }
  SWARM_ASSIGN_OR_RETURN(const std::string path, DataFileOf(run));
  typename Kind::Spec spec;
  spec.mutable_annotations()->set_name(run.arguments[0]);
  SWARM_RETURN_IF_ERROR(SetLabelsOfObject(run, spec.mutable_annotations()));
  if (run.flags.Given("driver")) Kind::SetDriver(run.flags.String("driver"), &spec);
  if (!path.empty() || !run.flags.Given("driver")) {
    SWARM_ASSIGN_OR_RETURN(*spec.mutable_data(), ReadData(run, path));
  }
  const auto made = Kind::Create(run.client, spec);
  if (made.status().code() == Code::kAlreadyExists)
    return WithUpdateHint<Kind>(made.status(), run.arguments[0]);
  SWARM_RETURN_IF_ERROR(made.status());
  run.out += made->id() + "\n";
  if (std::is_same_v<Kind, Secrets> && option::kCertificate.In(spec.annotations()))
    WarnOfGateway(run, run.arguments[0]);
  return Status::Ok();
}

template <class Kind>
Status UpdateObject(Invocation& run) {
  const std::string word = Kind::kWord;
  if (run.arguments.empty() || run.arguments.size() > 2)
    return run.Misused("update takes a " + word +
                       ", and reads its new value from a file or from standard input");
  SWARM_ASSIGN_OR_RETURN(const std::string path, DataFileOf(run));
  SWARM_ASSIGN_OR_RETURN(const std::string data, ReadData(run, path));
  if (data.empty()) return {Code::kInvalidArgument, "the new value of the " + word + " is empty"};
  return UpdatePayload<Kind>(run, run.arguments[0], data);
}

// The newest first.
template <class Kind>
Status ListObjects(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  typename Kind::ListRequest request;
  SWARM_RETURN_IF_ERROR(ReadFilters(run, CommonFilters(request.mutable_filters())));
  SWARM_ASSIGN_OR_RETURN(auto objects, Kind::List(run.client, request));
  const auto created = [](const auto& object) {
    const auto& time = object.meta().created_at();
    return std::pair(time.seconds(), time.nanos());
  };
  std::stable_sort(objects.begin(), objects.end(),
                   [&created](const auto& a, const auto& b) { return created(a) > created(b); });
  const auto columns = ColumnsOf(typename Kind::Object());
  ShowObjects(run, form, objects, Table(0, 4), columns, [&run](const auto& object) {
    const bool known = object.meta().has_created_at();
    return RowOf(object, known ? RelativeTime(object.meta().created_at(), run.now) : "");
  });
  return Status::Ok();
}

void PrintPayload(const pb::Secret&, Invocation&) {}  // managers do not tell it
void PrintPayload(const pb::Config& config, Invocation& run) {
  // No config is empty, but a viewer gets it so.
  if (config.spec().data().empty()) {
    run.out += "Payload: (hidden)\n";
    return;
  }
  run.out += "Payload:\n\n";
  run.out.AppendRaw(config.spec().data());
  if (!config.spec().data().ends_with('\n')) run.out += "\n";
}

template <class Object>
Status SummarizeObject(Invocation& run, const Object& object) {
  const pb::Annotations& annotations = object.spec().annotations();
  Table table = SummaryTable();
  table.Line("ID\t: " + object.id());
  table.Line("Name\t: " + annotations.name());
  if (!annotations.labels().empty()) table.Line("Labels\t");
  for (const auto& [key, value] : std::map<std::string, std::string>(annotations.labels().begin(),
                                                                     annotations.labels().end())) {
    table.Line("  " + key + "\t: " + value);
  }
  table.Line("Created\t: " + AbsoluteTime(object.meta().created_at()));
  run.out += table.Text();
  PrintPayload(object, run);
  return Status::Ok();
}

template <class Kind>
Status InspectObject(Invocation& run) {
  if (run.arguments.size() != 1) {
    return run.Misused(std::string("inspect command takes a single ") + Kind::kWord +
                       " ID or name");
  }
  SWARM_ASSIGN_OR_RETURN(const auto object,
                         FindCurrent<Kind>(run.client, run.arguments[0], Purpose::kShow));
  return ShowOne(run, object, [&] { return SummarizeObject(run, object); });
}

// Returns an empty list if the leader has no gateway.
swarmd::v1::ListDomainsResponse DomainsOfGateway(Invocation& run) {
  const auto found =
      run.client.Call(swarmd::v1::Gateway::kListDomains, swarmd::v1::ListDomainsRequest());
  return found.ok() ? *found : swarmd::v1::ListDomainsResponse();
}

std::string ReplacementText(const swarmd::v1::Domain& domain) {
  if (domain.certificate() == swarmd::v1::Domain::SECRET)
    return "the certificate in the secret " + domain.secret_name();
  if (domain.certificate() == swarmd::v1::Domain::ACME) return "a certificate from the ACME CA";
  return std::string("a certificate of the local CA, which browsers refuse") +
         (domain.ordering() || domain.has_next_order_at()
              ? ", until the ACME CA has issued a certificate"
              : ". Create another secret with the label swarm.certificate=true");
}

// Names the domains that have used the certificate of the removed `secret`, and what replaces it.
void WarnOfLostCertificate(Invocation& run, const std::string& secret,
                           const swarmd::v1::ListDomainsResponse& before) {
  constexpr int kMostAttempts = 20;
  std::map<std::string, std::string> replacements;  // by host
  for (const auto& domain : before.domains()) {
    if (domain.secret_name() == secret)
      replacements[domain.host()] = "the certificate that `swarmctl gateway ls` shows";
  }
  if (replacements.empty()) return;
  // The leader replaces only a few certificates at a time.
  auto after = DomainsOfGateway(run);
  for (int attempt = 1;
       attempt < kMostAttempts &&
       std::ranges::count(after.domains(), secret, &swarmd::v1::Domain::secret_name) > 0 &&
       run.environment.pause(std::chrono::milliseconds(100));
       ++attempt)
    after = DomainsOfGateway(run);
  for (const auto& domain : after.domains()) {
    if (replacements.contains(domain.host()) && domain.secret_name() != secret)
      replacements[domain.host()] = ReplacementText(domain);
  }
  std::map<std::string, std::vector<std::string>> hosts;  // by replacement
  for (const auto& [host, text] : replacements) hosts[text].push_back(host);
  for (const auto& [text, names] : hosts) {
    run.Warn(absl::StrCat("the secret ", secret, " had the certificate of ", Join(names, ", "),
                          ". Visitors now get ", text));
  }
}

// Removes all other versions of a name that was given new values, or none if any version is in use.
template <class Kind>
Status RemoveLaterVersions(Invocation& run, const typename Kind::Object& first) {
  const std::string& name = services::NameInStack(first);
  SWARM_ASSIGN_OR_RETURN(const auto versions, VersionsOf<Kind>(run.client, name));
  SWARM_ASSIGN_OR_RETURN(const auto all,
                         run.client.Call(pb::Control::kListServices, pb::ListServicesRequest()));
  std::vector<std::string> users;
  for (const pb::Service& service : all.services()) {
    const auto is_used = [&service](const auto& one) { return Uses<Kind>(service.spec(), one); };
    if (std::ranges::any_of(versions, is_used))
      users.push_back(service.spec().annotations().name());
  }
  if (!users.empty()) {
    return {Code::kInvalidArgument,
            Escaped(absl::StrCat(Kind::kWord, " '", name, "' is in use by ", Join(users, ", "))),
            Cause::kInUse};
  }
  for (const auto& version : versions) {
    if (version.id() != first.id()) SWARM_RETURN_IF_ERROR(Kind::Remove(run.client, version.id()));
  }
  return Status::Ok();
}

template <class Kind>
Status RemoveObject(Invocation& run) {
  const std::string missing = std::string("remove command takes a ") + Kind::kWord + " ID or name";
  return run.ForEach(missing, [&run](const std::string& text) -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto object, Kind::Find(run.client, text, Purpose::kChange));
    const pb::Annotations& annotations = object.spec().annotations();
    swarmd::v1::ListDomainsResponse before;
    if (std::is_same_v<Kind, Secrets> && option::kCertificate.In(annotations))
      before = DomainsOfGateway(run);
    const std::string& name = services::NameInStack(object);
    Status removed = services::IsReplaced(object) && name == text
                         ? RemoveLaterVersions<Kind>(run, object)
                         : Status::Ok();
    if (removed.ok()) removed = Kind::Remove(run.client, object.id());
    if (removed.cause() == Cause::kInUse)
      return WithUpdateHint<Kind>(removed, name,
                                  "; to remove it, first take it out of what uses it");
    SWARM_RETURN_IF_ERROR(removed);
    run.out += object.id() + "\n";
    WarnOfLostCertificate(run, annotations.name(), before);
    return Status::Ok();
  });
}

constexpr const char* kPayloadUpdateAbout =
    "The services get the value at the same path, by a rolling update. Compose files and grants\n"
    "keep the name, and a rollback keeps the new value. If the command is interrupted, run it "
    "again.";

template <class Kind>
Command Commands(const std::string& group_summary, Completes names, const FlagSpec* driver) {
  const std::string word = Kind::kWord;
  const std::string usage = "<" + word + " ID or name>";
  FlagSpec file{"file", 'f', FlagKind::kString, "",
                "Read the " + word + " from this file instead of standard input"};
  file.completes = Completes::kFiles;
  std::vector<FlagSpec> create = {file, {"label", 0, FlagKind::kPairs, "", "Label (key=value)"}};
  if (driver) create.push_back(*driver);
  std::vector<FlagSpec> update = {file};
  update.append_range(WaitFlags(/*by_default=*/true));
  return {
      word,
      {},
      "",
      group_summary,
      {},
      {{"create",
        {},
        "<" + word + " name> [file|-]",
        "Create a " + word,
        create,
        {},
        CreateObject<Kind>,
        Completes::kFiles},
       {"inspect", {}, usage, "Inspect a " + word, {FormatFlag()}, {}, InspectObject<Kind>, names},
       {"ls", {"list"}, "", "List " + word + "s", ListFlags(kCommonFilters), {}, ListObjects<Kind>},
       {"remove",
        {"rm"},
        "<" + word + " ID or name...>",
        "Remove " + word + "s",
        {},
        {},
        RemoveObject<Kind>,
        names},
       {"update",
        {},
        "<" + word + " name> [file|-]",
        "Give a " + word + " a new value, and update the services that use it",
        update,
        {},
        UpdateObject<Kind>,
        names,
        kPayloadUpdateAbout,
        kAnyNumber,
        Completes::kFiles}},
      nullptr};
}

Command SecretCommands() {
  const FlagSpec driver{"driver", 'd', FlagKind::kString, "",
                        "Driver that provides the secret's data"};
  return Commands<Secrets>("Manage passwords and keys for services", Completes::kSecrets, &driver);
}

const RegisteredCommand kSecretCommands(SecretCommands);

Command ConfigCommands() {
  return Commands<Configs>("Manage configuration files for services", Completes::kConfigs, nullptr);
}

const RegisteredCommand kConfigCommands(ConfigCommands);

}  // namespace
}  // namespace swarm::ctl
