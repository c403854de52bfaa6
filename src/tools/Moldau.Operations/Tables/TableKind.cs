using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Protocol;
using Moldau.Schemas;
using Moldau.ServiceSupport.Patterns;
using Moldau.Tables;
using Moldau.Tables.Definitions;

namespace Moldau.Operations.Tables;

/// <summary>Manages tables in the files of <c>moldau apply</c>. Only the owner and the pause of a table can change.</summary>
internal sealed class TableKind : ResourceKind
{
    private const string Noun = "table",
        Owner = "owner",
        Paused = "paused",
        Interval = "commit-interval";

    private static readonly JsonSerializerOptions Readable = new() { Encoder = ReadableJsonEncoder.Instance, MaxDepth = 1000 };

    private readonly Declared<TableDefinition> declared = new(Noun);

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["tables"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems) => declared.Read(document["tables"], problems, static entry =>
        {
            try
            {
                return DefinitionCheck.Normalize(ReadTable(entry));
            }
            catch (TableException invalid)
            {
                throw entry.Place.Error(invalid.Message);
            }
        });

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        if (declared.Count == 0 && !planner.Pruned.Reaches(Noun))
            return;
        var admin = new TableAdmin(planner.Target.Client) { User = planner.Target.Caller };
        Dictionary<string, TableDescription> existing = (await admin.ListAsync(planner.Cancellation)).ToDictionary(static each =>
            each.Definition.Name
        );
        HashSet<string> destinations = [];
        foreach ((string name, Place place, TableDefinition table) in declared.All)
        {
            if (!destinations.Add(table.Destination))
                planner.Problems.Add(place.Error($"another table is written to {table.Destination} too"));
            if (existing.GetValueOrDefault(name)?.Definition is { } stored)
                planner.Problems.ForEach([table], _ =>
                    PlanUpdate(stored, table with { Owner = table.Owner ?? stored.Owner }, place, admin, planner)
                );
            else
                PlanCreation(table, place, admin, planner);
        }

        foreach (string name in existing.Keys.Where(name => planner.Pruned.Includes(Noun, name) && !declared.Contains(name)))
            planner.Add(
                new ResourceChange(ChangeAction.Delete, Noun, name)
                {
                    Id = existing[name].Id,
                    Risks = ["it is no longer written, and misses what retention deletes. Its files stay"],
                },
                () => admin.DeleteAsync(name, planner.Cancellation)
            );
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document) =>
        AddMap(
            document,
            "tables",
            from table in scope.Reaches(Noun) ? await new TableAdmin(target.Client).ListAsync(target.Cancellation) : []
            where scope.Includes(Noun, table.Definition.Name)
            select (table.Definition.Name, (JsonNode)ToJson(table.Definition))
        );

    private static TableDefinition ReadTable(YamlEntry entry)
    {
        YamlFields fields = entry.Value.AsFields(
            "topic",
            "to",
            "mode",
            "key-format",
            "key-schema",
            "value-format",
            "value-schema",
            "partition-by",
            Interval,
            Owner,
            Paused
        );
        string? SchemaOf(string key) =>
            fields[key] is { Entries: not null } file
                ? TextFile.Read(ResourceFiles.PathOf(file.AsFields("file").Require("file")), file.Place)
                : fields[key]?.AsText();
        var table = new TableDefinition(
            entry.Key,
            fields["topic"]?.AsName() ?? entry.Key,
            (fields["to"] ?? throw entry.Place.Error("'to' is missing")).AsName()
        )
        {
            Mode = Choose(fields["mode"], TableMode.Append),
            KeySchema = SchemaOf("key-schema"),
            KeyFormat = Choose(fields["key-format"], fields["key-schema"] is null ? ColumnFormat.Bytes : ColumnFormat.Json),
            ValueSchema = SchemaOf("value-schema"),
            ValueFormat = Choose(fields["value-format"], fields["value-schema"] is null ? ColumnFormat.Registry : ColumnFormat.Json),
            Owner = fields[Owner]?.AsName(),
            IsPaused = fields[Paused]?.AsFlag() ?? false,
        };
        if (fields[Interval] is { } seconds)
            table = table with
            {
                CommitInterval = TimeSpan.FromMilliseconds(Math.Round(Math.Min(seconds.AsPositive(), int.MaxValue) * 1000)),
            };
        return fields["partition-by"] is { } function ? table with { Partitioning = TablePartitioning.Parse(function.AsText()) } : table;
    }

    private static T Choose<T>(YamlValue? word, T usual)
        where T : struct, Enum => word?.AsChoice([.. Enum.GetValues<T>().Select(static each => (WordOf(each), each))]) ?? usual;

    private static string WordOf(Enum value) => value.ToString().ToLowerInvariant();

    private static JsonObject ToJson(TableDefinition table) =>
        new(
            new Dictionary<string, JsonNode?>
            {
                ["topic"] = table.Topic,
                ["to"] = table.Destination,
                ["mode"] = WordOf(table.Mode),
                ["key-format"] = WordOf(table.KeyFormat),
                ["key-schema"] = Compact(table.KeySchema),
                ["value-format"] = WordOf(table.ValueFormat),
                ["value-schema"] = Compact(table.ValueSchema),
                ["partition-by"] = table.Partitioning.ToString(),
                [Interval] = table.CommitInterval.TotalSeconds,
                [Owner] = table.Owner,
                [Paused] = table.IsPaused ? true : null,
            }.Where(static each => each.Value is not null)
        );

    // Blanks, comments and line ends make no other schema.
    private static string? Compact(string? schema) =>
        schema is null
            ? null
            : JsonNode
                .Parse(
                    schema,
                    null,
                    new()
                    {
                        CommentHandling = JsonCommentHandling.Skip,
                        AllowTrailingCommas = true,
                        MaxDepth = Readable.MaxDepth,
                    }
                )
                ?.ToJsonString(Readable);

    private static List<FieldChange> Compare(JsonObject before, JsonObject after) =>
        [
            .. from key in after.Concat(before).Select(static each => each.Key).Distinct()
            where !JsonNode.DeepEquals(before[key], after[key])
            select new FieldChange(key, before[key]?.ToString(), after[key]?.ToString()),
        ];

    private static void PlanCreation(TableDefinition table, Place place, TableAdmin admin, Planner planner)
    {
        planner.Check(place, async () =>
        {
            if (
                !planner.Creates("topic", table.Topic)
                && (await planner.Admin.Topics.DescribeAsync([table.Topic], planner.Cancellation))[0] is { Partitions.Count: 0 } topic
            )
                throw place.Error(
                    topic.Error == ErrorCode.TopicAuthorizationFailed
                        ? $"a table of the topic '{table.Topic}' needs read on it"
                        : $"the topic '{table.Topic}' does not exist, and is not declared"
                );
            try
            {
                await admin.CheckAsync(table, planner.Cancellation);
            }
            catch (TableException conflict)
            {
                throw place.Error(conflict.Message);
            }
        });
        planner.Add(new ResourceChange(ChangeAction.Create, Noun, table.Name) { Fields = Compare([], ToJson(table)) }, () =>
            admin.CreateAsync(table, planner.Cancellation)
        );
    }

    private static void PlanUpdate(TableDefinition stored, TableDefinition table, Place place, TableAdmin admin, Planner planner)
    {
        List<FieldChange> fields = Compare(ToJson(stored), ToJson(table));
        if (fields.Find(static each => each.Key is not (Owner or Paused)) is { } fixedField)
            throw place.Error(
                $"'{fixedField.Key}' of the table '{table.Name}' is {fixedField.Before ?? "not set"}, "
                    + "and cannot change while the table exists"
            );
        if (fields.Count == 0)
            return;
        planner.Add(new ResourceChange(ChangeAction.Update, Noun, table.Name) { Fields = fields }, async () =>
        {
            if (table.Owner != stored.Owner)
                await admin.AlterOwnerAsync(table.Name, table.Owner!, planner.Cancellation);
            if (table.IsPaused != stored.IsPaused)
                await (
                    table.IsPaused
                        ? admin.PauseAsync(table.Name, planner.Cancellation)
                        : admin.ResumeAsync(table.Name, planner.Cancellation)
                );
        });
    }
}
