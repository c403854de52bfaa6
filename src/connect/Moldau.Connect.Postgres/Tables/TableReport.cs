namespace Moldau.Connect.Postgres;

/// <summary>Tells the worker the state of each table, and logs each table that becomes incomplete. Not thread-safe.</summary>
internal sealed class TableReport(Settings settings, ISourceTaskContext context, TableWatch watch, ReadLedger notes)
{
    private Dictionary<string, string?> logged = [];
    private (StoredState, Survey, int, bool)? basis;

    /// <summary>Reports the states, unless nothing that they rest on has changed.</summary>
    /// <param name="isSnapshotRunning">Whether a snapshot of all tables is under way.</param>
    public void Publish(bool isSnapshotRunning)
    {
        (StoredState, Survey, int, bool) now = (watch.States.Stored, watch.Survey, notes.Version, isSnapshotRunning);
        if (now == basis)
            return;
        basis = now;
        ILookup<string, ReadRequest> reads = watch.States.State.Reads.ToLookup(static read => read.Table);
        IEnumerable<TableStatus> captured = watch.Survey.Captured.Select(table =>
            StatusOf(table, reads[table.FullName], isSnapshotRunning)
        );
        // A connector that does not stream has nothing to say of a table that it has read.
        TableStatus[] tables =
        [
            .. captured.Concat(FindOthers()).Where(table => settings.IsStreaming || table.State != TableState.Streaming),
        ];
        context.ReportTables(tables);
        context.SetGauge("unpublished_tables", watch.Survey.Captured.Count(table => watch.Faults.WhyInterrupted(table) is not null));
        TableStatus[] incomplete =
        [
            .. tables.Where(static table => table.State == TableState.Incomplete).DistinctBy(static table => table.Name),
        ];
        foreach (TableStatus table in incomplete.Where(table => logged.GetValueOrDefault(table.Name) != table.Cause))
            context.Logger.TableIncomplete(table.Name, table.Cause);
        logged = incomplete.ToDictionary(static table => table.Name, static table => table.Cause);
    }

    private static string? Join(params string?[] causes) =>
        causes.Any(static cause => cause is not null) ? string.Join(' ', causes.OfType<string>()) : null;

    private TableStatus StatusOf(Table table, IEnumerable<ReadRequest> reads, bool isSnapshotRunning)
    {
        string name = table.FullName;
        TableRecord record = watch.States.Find(name)!;
        string? refusal = table
            .Stores.Prepend(table)
            .Select(each => watch.Publisher.Refusals.GetValueOrDefault(each.Oid))
            .FirstOrDefault(static each => each is not null);
        if (watch.Faults.WhyInterrupted(table) is { } interruption)
            return new(name, TableState.Incomplete, refusal ?? interruption);
        ReadNote? note = notes.Find(name);
        bool isRead = reads.Any() || (isSnapshotRunning && settings.Snapshot.Includes(name));
        string? lasting = Join(
            watch.Faults.WhyFlawed(table) ?? refusal,
            record.Withheld,
            record.Damage,
            note is { IsFailure: true } ? $"The rows cannot be read. {watch.Faults.WhyUnreadable(table) ?? note.Text}" : null
        );
        string? stale = record.Stale is null ? null : StaleCause(name, record.Stale);
        if (isRead && lasting is null)
            return new(
                name,
                TableState.Reading,
                Join(watch.States.State.IsPaused ? "A signal has paused the snapshot." : note?.Text, stale)
            );
        string? cause = Join(lasting, isRead || record.Unread is null ? null : UnreadCause(table, record), stale);
        return cause is null ? new(name, TableState.Streaming, note?.Text) : new(name, TableState.Incomplete, cause);
    }

    private string UnreadCause(Table table, TableRecord record)
    {
        string? why = record.IsDeclined ? "Its snapshot was stopped." : watch.Faults.WhyNotReadUnasked(table);
        return Join(record.Unread, why, settings.IsStreaming ? $"To read the rows, run: {Command(table.FullName)}" : null)!;
    }

    private string StaleCause(string table, string cause) =>
        $"{cause} The topic and its copies may still have rows that the table has not. Once they are removed, or do not matter, "
        + $"run: {Command(table)} --accept-gap";

    private string Command(string table)
    {
        bool isPlain = table.All(static c => char.IsLetterOrDigit(c) || c is '.' or '_');
        string argument = isPlain ? table : $"'{table.Replace("'", "'\\''", StringComparison.Ordinal)}'";
        return $"moldau connector snapshot {context.ConnectorName} {argument}";
    }

    // Tables without a topic that the publication harms, and those that have left the filters by a new name.
    private IEnumerable<TableStatus> FindOthers()
    {
        Survey survey = watch.Survey;
        foreach (Table table in survey.Tables.Where(table => survey.OwnerOf(table) is null))
        {
            if (watch.Faults.WhyHarmed(table) is { } harm)
                yield return new(table.FullName, TableState.Incomplete, harm);
        }
        foreach ((string name, TableRecord record) in watch.States.State.Tables.Where(static entry => entry.Value.IsGone))
        {
            bool isStillWanted = name.Split('.', 2) is [var schema, var rest] && settings.Captures(schema, rest);
            if (isStillWanted && survey.Find(record.Oid) is { } renamed && renamed.FullName != name && survey.OwnerOf(renamed) is null)
                yield return new(name, TableState.Incomplete, $"It was renamed to {renamed}, which the filters do not match. Change them.");
        }
    }
}

/// <summary>Represents why a table is not being read at the moment.</summary>
/// <param name="IsFailure">Whether a user has to act.</param>
internal sealed record ReadNote(string Text, bool IsFailure);

/// <summary>Holds what snapshots have to say of their tables. It is not stored, because the next attempt finds it again.</summary>
internal sealed class ReadLedger
{
    private readonly Dictionary<string, ReadNote> notes = [];

    /// <summary>Gets a number that grows with each change.</summary>
    public int Version { get; private set; }

    public ReadNote? Find(string table) => notes.GetValueOrDefault(table);

    public void Set(string table, ReadNote? note)
    {
        if (Find(table) == note)
            return;
        Version++;
        if (note is null)
            notes.Remove(table);
        else
            notes[table] = note;
    }
}
