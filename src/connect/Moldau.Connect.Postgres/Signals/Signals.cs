using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Postgres;

/// <summary>Carries out Debezium's signals, and a user's requests for snapshots. An invalid signal is logged, and changes nothing.</summary>
internal sealed class Signals(TableWatch watch, ILogger logger)
{
    private const string Collections = "data-collections";

    private TableStates States => watch.States;

    /// <summary>Queues the snapshots that Debezium has not finished. They begin again, because its offset has their keys as Java objects.</summary>
    public void TakeOver(IReadOnlyDictionary<string, object?> offset)
    {
        const string key = "incremental_snapshot_collections";
        if (offset.GetValueOrDefault(key) is not string { Length: > 0 } list)
            return;
        // Version 1.9 has only the names.
        IEnumerable<ReadRequest> requests = list.StartsWith('[')
            ? JsonNode
                .Parse(list)!
                .AsArray()
                .Select(static entry => new ReadRequest($"{entry![key + "_id"]}")
                {
                    Condition = TextOf(entry[key + "_additional_condition"]),
                    SurrogateKey = TextOf(entry[key + "_surrogate_key"]),
                })
            : list.Split(',').Select(static name => new ReadRequest(name));
        foreach (ReadRequest request in requests)
        {
            if (watch.Survey.FindCaptured(request.Table) is not null && Condition.FindProblem(request.Condition ?? "") is null)
                States.Request(request with { IsAsked = true });
            else
                logger.SnapshotGivenUp(request.Table, "The table is not captured, or the condition is not one expression.");
        }
    }

    /// <summary>Queues a snapshot of each of some tables, or of none.</summary>
    /// <exception cref="ConfigException">A table is not captured, or cannot be read now.</exception>
    public async Task RequestAsync(SnapshotRequest request, CancellationToken cancellation)
    {
        await watch.RefreshAsync(cancellation);
        Table[] tables = [.. request.Tables.Select(FindByName)];
        foreach (Table table in tables)
        {
            if ((watch.Faults.WhyInterrupted(table) ?? watch.Faults.WhyUnreadable(table)) is { } cause)
                throw new ConfigException("tables", $"{table} cannot be read. {cause}");
        }
        foreach (Table table in tables)
            States.Request(new(table.FullName) { IsAsked = true, AcceptsGap = request.AcceptsGap });
    }

    /// <summary>Carries out a row of the table of signals, whose columns are the id, the type and the data.</summary>
    public Task RunRowAsync(object?[] cells, CancellationToken cancellation) =>
        RunAsync(() => ReadRow(cells), Invariant($"{cells.FirstOrDefault()}"), cancellation);

    /// <summary>Carries out the value of a record in the topic of signals.</summary>
    /// <param name="place">Where the record is, for the log.</param>
    public Task RunRecordAsync(byte[] value, string place, CancellationToken cancellation) =>
        RunAsync(
            () =>
                JsonNode.Parse(value) is JsonObject signal && TextOf(signal["type"]) is { } type
                    ? new(TextOf(signal["id"]) ?? place, type, signal["data"])
                    : throw new JsonException("the value must be a JSON object with a type"),
            place,
            cancellation
        );

    private static Message ReadRow(object?[] cells)
    {
        if (cells is not [var id, string type, var data])
            throw new JsonException("the table must have three columns: id, type and data");
        return new(Invariant($"{id}"), type, data is string { Length: > 0 } json ? JsonNode.Parse(json) : null);
    }

    private static string? TextOf(JsonNode? node) => node?.ToString().Trim() is { Length: > 0 } text ? text : null;

    // A name with a dot in it is written with quotes.
    private static bool IsNamed(Table table, NamePatterns pattern) => pattern.Matches(table.FullName) || pattern.Matches(table.Quoted);

    private static NamePatterns PatternOf(JsonNode? name) => new(Collections, TextOf(name)?.Replace(",", @"\,", StringComparison.Ordinal));

    private static string? ConditionOf(Table table, JsonNode data)
    {
        IEnumerable<string?> filters =
            from entry in data["additional-conditions"]?.AsArray() ?? []
            where IsNamed(table, PatternOf(entry?["data-collection"]))
            select TextOf(entry!["filter"]);
        string? condition = filters.FirstOrDefault() ?? TextOf(data["additional-condition"]);
        return condition is not null && Condition.FindProblem(condition) is { } problem
            ? throw new JsonException($"the condition for {table} must be one SQL expression, but {problem}")
            : condition;
    }

    private Table FindByName(string name)
    {
        if (watch.Survey.FindCaptured(name) is { } exact)
            return exact;
        Table[] found = [.. watch.Survey.Captured.Where(table => table.Name == name || table.Quoted == name)];
        return found is [var only]
            ? only
            : throw new ConfigException("tables", $"'{name}' is not one of the captured tables: {Table.Names(watch.Survey.Captured)}");
    }

    private async Task RunAsync(Func<Message> read, string id, CancellationToken cancellation)
    {
        try
        {
            Message signal = read();
            if (signal.Type == "execute-snapshot")
                await watch.RefreshAsync(cancellation);
            Run(signal);
        }
        catch (Exception invalid) when (invalid is JsonException or ConnectException or ArgumentException or InvalidOperationException)
        {
            logger.SignalRefused(id, invalid.Message);
        }
    }

    private void Run(Message signal)
    {
        switch (signal.Type)
        {
            case "execute-snapshot":
                Execute(signal.Data ?? throw new JsonException($"it needs data with {Collections}"));
                break;
            case "stop-snapshot":
                Stop([.. (signal.Data?[Collections]?.AsArray() ?? []).Select(PatternOf)]);
                break;
            case "pause-snapshot" or "resume-snapshot":
                States.State = States.State with { IsPaused = signal.Type == "pause-snapshot" && !States.State.Reads.IsEmpty };
                break;
            case "log":
                logger.SignalLogged(signal.Id, $"{signal.Data?["message"]}");
                return;
            case "snapshot-window-open" or "snapshot-window-close":
                // The watermarks of a Debezium that shares the table.
                return;
            default:
                throw new JsonException($"the type '{signal.Type}' is not one of execute-, stop-, pause- and resume-snapshot, and log");
        }
        logger.SignalAccepted(signal.Id, signal.Type);
    }

    private void Execute(JsonNode data)
    {
        if (TextOf(data["type"]) is { } kind && !kind.Equals("incremental", StringComparison.OrdinalIgnoreCase))
            throw new JsonException($"the snapshot has the type '{kind}', but only incremental is supported");
        List<ReadRequest> requests = [];
        foreach (JsonNode? name in data[Collections]?.AsArray() ?? [])
        {
            NamePatterns pattern = PatternOf(name);
            Table[] tables = [.. watch.Survey.Captured.Where(table => IsNamed(table, pattern))];
            if (tables.Length == 0)
                logger.SnapshotGivenUp($"{name}", "It matches no captured table, as SCHEMA.TABLE.");
            requests.AddRange(
                tables.Select(table => new ReadRequest(table.FullName)
                {
                    IsAsked = true,
                    Condition = ConditionOf(table, data),
                    SurrogateKey = TextOf(data["surrogate-key"]),
                })
            );
        }
        if (requests.Count == 0)
            throw new JsonException($"its {Collections} name no captured table");
        requests.ForEach(States.Request);
    }

    private void Stop(NamePatterns[] patterns)
    {
        States.Cancel(read =>
            patterns.Length == 0 || (watch.Survey.FindCaptured(read.Table) is { } table && patterns.Any(p => IsNamed(table, p)))
        );
        States.State = States.State with { IsPaused = States.State is { IsPaused: true, Reads.IsEmpty: false } };
    }

    private sealed record Message(string Id, string Type, JsonNode? Data);
}
