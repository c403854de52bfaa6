using Moldau.Coordinators.Runtime;
using Moldau.Insight;

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Collects the records of an operation. Each is applied to the state at once, so that the next step of the operation sees it. When the draft
/// is disposed, the state is as before: the runtime replays the records that were kept.
/// </summary>
internal sealed class RecordDraft : IEventDraft, IDisposable
{
    private readonly UndoLog undo;
    private readonly GroupDirectory directory;
    private readonly List<CoordinatorRecord> records = [];
    private List<Occurrence>? events;
    private bool isKept;

    public RecordDraft(UndoLog undo, GroupDirectory directory, CoordinatorResult result)
    {
        this.undo = undo;
        this.directory = directory;
        Result = result;
        undo.Begin();
    }

    /// <summary>Gets the result to which the records are added by <see cref="Keep"/>.</summary>
    public CoordinatorResult Result { get; }

    long IEventDraft.NowMs => Result.NowMs;

    public void Append(CoordinatorRecord record)
    {
        records.Add(record);
        directory.Replay(record);
    }

    public void Report(Occurrence occurrence) => (events ??= []).Add(occurrence);

    /// <summary>
    /// Deletes all records of a group, also those of this draft. They must not be written: the id would belong to the former protocol again.
    /// </summary>
    public void Delete(IGroup group)
    {
        records.RemoveAll(static record => record.Value is not null);
        var tombstones = new CoordinatorResult(Result.NowMs);
        group.AppendTombstones(tombstones);
        foreach (CoordinatorRecord tombstone in tombstones.Records)
            Append(tombstone);
    }

    /// <summary>Gets or sets what follows when the state is as before, if the records are kept.</summary>
    public Action? Then { get; set; }

    /// <summary>Adds the records to the result. Without this call the operation writes nothing.</summary>
    public void Keep()
    {
        isKept = true;
        foreach (CoordinatorRecord record in records)
            Result.Append(record);
        records.Clear();
        events?.ForEach(Result.Report);
        events = null;
    }

    public void Dispose()
    {
        undo.Revert();
        if (isKept)
            Then?.Invoke();
    }
}
