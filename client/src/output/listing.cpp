#include "output/listing.h"

#include "base/json.h"
#include "template/render.h"

namespace swarm::ctl {
namespace {

constexpr std::string_view kTable = "table ";

bool IsTemplate(const std::string& format) { return format.find("{{") != std::string::npos; }

// Shells pass \t on as it is typed.
std::string Unescaped(std::string text) {
  for (const auto& [from, to] : {std::pair("\\t", "\t"), std::pair("\\n", "\n")}) {
    for (std::size_t at; (at = text.find(from)) != text.npos;) text.replace(at, 2, to);
  }
  return text;
}

}  // namespace

FlagSpec FormatFlag() {
  FlagSpec out{"format", 0, FlagKind::kString, "text",
               "Output format: text, json or a template such as '{{.ID}}'"};
  out.choices = {"text", "json"};
  return out;
}

FlagSpec AllTasksFlag() {
  return {"all", 'a', FlagKind::kBool, "", "Show all tasks (default shows just running)"};
}

FlagSpec WholeTextFlag() {
  return {"no-trunc", 0, FlagKind::kBool, "", "Do not fit the table to the terminal"};
}

std::vector<FlagSpec> ListFlags(const std::string& filters) {
  std::vector<FlagSpec> out = {
      {"quiet", 'q', FlagKind::kBool, "", "Only display IDs"}, FormatFlag(), WholeTextFlag()};
  if (filters.empty()) return out;
  FlagSpec filter{"filter", 'f', FlagKind::kRepeated, "",
                  "Show only objects that match key=value; keys: " + filters};
  for (const std::string& key : Split(filters, ',')) filter.choices.push_back(Trim(key) + "=");
  out.push_back(std::move(filter));
  return out;
}

Result<Form> ReadForm(Invocation& run) {
  const std::string format = run.flags.String("format");
  if (IsTemplate(format)) return Form::kTemplate;
  if (format == "json") return Form::kJson;
  if (format == "text" || format == "table") return Form::kText;
  return run.Misused("--format must be text or json: " + format +
                     "\nor a template such as '{{.ID}} {{.Name}}'");
}

Result<std::string> Render(const std::string& format, const nlohmann::json& data) {
  return templates::Render(Unescaped(format), data);
}

void PrintRendered(Invocation& run, const std::string& text) {
  const bool terminal = run.environment.output_columns && run.environment.output_columns() > 0;
  run.out.AppendRaw(terminal ? Escaped(text, "\n\t" + run.flags.String("format")) : text);
  run.out += "\n";
}

Result<Form> WantedForm(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  const auto& specs = run.flags.specs();
  const bool list = std::any_of(specs.begin(), specs.end(),
                                [](const FlagSpec& flag) { return flag.name == "quiet"; });
  // What shows one object in a way of its own has no fields for a template.
  if (!list && form == Form::kTemplate) return run.Misused("--format must be text or json here");
  if (!run.flags.Bool("quiet")) return form;
  if (form != Form::kText) {
    return run.Misused(std::string("--quiet and --format ") +
                       (form == Form::kJson ? "json" : "TEMPLATE") + " cannot be used together");
  }
  return Form::kIds;
}

Status ShowOne(Invocation& run, const google::protobuf::Message& object,
               const std::function<Status()>& summarize) {
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  if (form == Form::kText) return summarize();
  const std::string json = ToJson(object);
  if (form == Form::kJson) {
    run.out += json + "\n";
    return Status::Ok();
  }
  auto shown = Render(run.flags.String("format"), base::ParseJson(json));
  if (!shown.ok()) {
    return {Code::kInvalidArgument,
            shown.status().message() + "\nhint: --format json shows the available fields"};
  }
  PrintRendered(run, *shown);
  return Status::Ok();
}

RowTemplate::RowTemplate(Invocation& run, const std::vector<Column>& columns)
    : run_(run), text_(run.flags.String("format")) {
  if (text_.starts_with(kTable)) {
    in_table_ = true;
    text_.erase(0, kTable.size());
  }
  std::vector<std::string> titles;
  for (const Column& column : columns) {
    titles.push_back(column.title);
    fields_.push_back(column.title);
    std::erase(fields_.back(), ' ');
  }
  std::string header;
  if (in_table_ && Fill(titles, &header)) table_.Header(Split(header, '\t'));
}

bool RowTemplate::Fill(const std::vector<std::string>& cells, std::string* out) {
  nlohmann::json data;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    data[fields_[i]] = in_table_ ? Escaped(cells[i]) : cells[i];
  }
  auto shown = Render(text_, data);
  if (!shown.ok()) {
    run_.Complain({Code::kInvalidArgument,
                   shown.status().message() + "\nhint: the fields are ." + Join(fields_, ", .")});
    return false;
  }
  *out = std::move(*shown);
  return true;
}

bool RowTemplate::Add(const std::vector<std::string>& cells) {
  std::string line;
  if (!run_.complaints.empty() || !Fill(cells, &line)) return false;
  if (in_table_) {
    for (const std::string& row : Split(line, '\n')) table_.Row(Split(row, '\t'));
  } else {
    PrintRendered(run_, line);
  }
  return true;
}

void RowTemplate::End() {
  if (in_table_) run_.out += table_.Text();
}

void FillTable(const Invocation& run, const std::vector<Column>& columns,
               const std::vector<std::vector<std::string>>& rows, Table* table) {
  std::vector<std::string> titles;
  std::vector<std::string> expendable;
  for (const Column& column : columns) {
    if (column.use != Column::Use::kField) titles.push_back(column.title);
    if (column.use == Column::Use::kExpendable) expendable.push_back(column.title);
  }
  table->Header(titles);
  std::vector<std::string> shown;
  for (const auto& row : rows) {
    shown.clear();
    for (std::size_t i = 0; i < row.size(); ++i) {
      if (columns[i].use != Column::Use::kField) shown.push_back(row[i]);
    }
    table->Row(shown);
  }
  table->Fit(run.Width(), expendable);
}

}  // namespace swarm::ctl
