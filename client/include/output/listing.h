// What every `ls` and `inspect` shares: -q, --filter, --format.
#pragma once

#include <google/protobuf/repeated_ptr_field.h>

#include <algorithm>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "cli/command.h"
#include "output/json.h"
#include "output/table.h"
#include "output/words.h"
#include "swarm/status.h"

namespace swarm::ctl {

enum class Form : unsigned char { kText, kJson, kIds, kTemplate };

struct Column {
  enum class Use : unsigned char {
    kShown,
    kExpendable,  // left out where the terminal is too narrow
    kField,       // only for templates
  };
  Column(const char* name, Use how = Use::kShown) : title(name), use(how) {}  // implicit on purpose

  std::string title;  // templates know it without spaces: .DesiredState
  Use use;
};

// `filters`: the keys, for the help; empty: nothing can be filtered.
std::vector<FlagSpec> ListFlags(const std::string& filters);
FlagSpec FormatFlag();
FlagSpec AllTasksFlag();
FlagSpec WholeTextFlag();
// What --format says.
Result<Form> ReadForm(Invocation& run);
// What the flags of a list ask for.
Result<Form> WantedForm(Invocation& run);
// `data` as the template `format` has it.
Result<std::string> Render(const std::string& format, const nlohmann::json& data);
// Prints what the template of --format has made, and a line end. Programs get the values as they
// are. A terminal gets only tabs, line ends and the control characters of the template itself.
void PrintRendered(Invocation& run, const std::string& text);

// Shows one object as --format asks; `summarize` does so for people.
Status ShowOne(Invocation& run, const google::protobuf::Message& object,
               const std::function<Status()>& summarize);

// Rows as the template of --format makes them of their cells.
class RowTemplate {
 public:
  RowTemplate(Invocation& run, const std::vector<Column>& columns);
  // False after an error, which `run` will show.
  bool Add(const std::vector<std::string>& cells);
  void End();

 private:
  bool Fill(const std::vector<std::string>& cells, std::string* out);

  Invocation& run_;
  std::string text_;
  bool in_table_ = false;
  std::vector<std::string> fields_;
  Table table_ = ListTable();
};

// An array. What is complete is shown at once, so that a long list needs little memory.
template <class Objects>
void ShowJson(Invocation& run, const Objects& objects) {
  constexpr std::size_t kEnough = 1 << 20;
  JsonWriter writer;
  std::string text = "[\n";
  for (const auto& object : objects) {
    writer.Append(object, text);
    run.out += text;
    text = ",\n";
    if (run.out.size() > kEnough) run.Flush();
  }
  run.out += objects.empty() ? "[]\n" : "\n]\n";
}

// Adds a header and `rows`, whose cells stand for all `columns`, and fits them to the terminal.
void FillTable(const Invocation& run, const std::vector<Column>& columns,
               const std::vector<std::vector<std::string>>& rows, Table* table);

// As a table or by a template. `row`: the cells of one object.
template <class Objects, class Row>
void ShowRows(Invocation& run, Form form, const Objects& objects, Table table,
              const std::vector<Column>& columns, Row row) {
  if (form == Form::kTemplate) {
    RowTemplate rows(run, columns);
    for (const auto& object : objects) {
      if (!rows.Add(row(object))) return;
    }
    return rows.End();
  }
  std::vector<std::vector<std::string>> rows;
  for (const auto& object : objects) rows.push_back(row(object));
  FillTable(run, columns, rows, &table);
  run.out += table.Text();
}

// The same in every form.
template <class Objects, class Row>
void ShowObjects(Invocation& run, Form form, const Objects& objects, Table table,
                 const std::vector<Column>& columns, Row row) {
  if (form == Form::kJson) return ShowJson(run, objects);
  if (form == Form::kIds) {
    for (const auto& object : objects) run.out += object.id() + "\n";
    return;
  }
  ShowRows(run, form, objects, std::move(table), columns, row);
}

// By their names, as people count: web2 before web10.
template <class Object, class Name>
void SortByName(google::protobuf::RepeatedPtrField<Object>* objects, Name name) {
  std::stable_sort(
      objects->pointer_begin(), objects->pointer_end(),
      [&name](const Object* a, const Object* b) { return Precedes(name(*a), name(*b)); });
}
template <class Object>
void SortByName(google::protobuf::RepeatedPtrField<Object>* objects) {
  SortByName(objects, [](const Object& o) { return o.spec().annotations().name(); });
}

}  // namespace swarm::ctl
