using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Disk;

/// <summary>
/// Holds the committed state of one store in one partition: a log-structured merge tree without a log of its own. What a crash takes from
/// its memory is read again from the changelog, from the checkpoint in the manifest on.
/// </summary>
/// <remarks>
/// One loop at a time owns the store. It reads without a lock, holds <see cref="Gate"/> while it writes, and calls <see cref="Maintain"/>
/// while it has no cursor. Other threads read under <see cref="Gate"/>. Jobs in the background only write files.
/// </remarks>
internal sealed class DiskStore(StoreFiles files) : IOrderedStore
{
    private readonly List<string> obsolete = [];
    private CancellationTokenSource stopMerging = new();
    private MemoryLayer active = new();
    private MemoryLayer? frozen;
    private TableFile[] tables = [];
    private TableFile[] merged = [];
    private Checkpoint ofTables = Checkpoint.Start;
    private DiskJob? flushing,
        merging,
        saving;
    private bool needsSave;

    public Lock Gate { get; } = new();

    /// <summary>Gets the layers, the newest one first. The array is replaced when they change.</summary>
    public ILayer[] Layers { get; private set; } = [];

    /// <summary>Gets or sets the checkpoint of all writes.</summary>
    public Checkpoint Checkpoint { get; set; } = Checkpoint.Start;

    /// <summary>Gets the checkpoint of the last <see cref="BeginFlush"/>.</summary>
    public Checkpoint Flushed { get; private set; } = Checkpoint.Start;

    /// <summary>Gets or sets what wakes the owner when <see cref="Maintain"/> has work.</summary>
    public Action Wake { get; set; } = static () => { };

    /// <summary>Gets the memory that <see cref="BeginFlush"/> would free.</summary>
    public long ActiveBytes => active.Bytes;

    public long MemoryBytes => active.Bytes + (frozen?.Bytes ?? 0);

    public long DiskBytes => tables.Sum(static table => table.Description.Bytes);

    public bool IsEmpty => active.IsEmpty && frozen is null && tables.Length == 0;

    public bool IsFlushing => frozen is not null;

    /// <summary>Gets whether writes have to wait for a merge.</summary>
    public bool HasTooManyTables => tables.Length >= MergePolicy.TablesMax;

    private ReadOnlySpan<ILayer> Older => Layers.AsSpan(1);

    /// <summary>Opens the files.</summary>
    /// <exception cref="StoreDamagedException">The store needs <see cref="ClearAsync"/>.</exception>
    public async Task OpenAsync()
    {
        TableFile[] opened = [];
        await files.Disk.RunAsync(() => (ofTables, opened) = files.Open());
        Checkpoint = Flushed = ofTables;
        Install(opened, null);
    }

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => LayerStack.TryGet(Layers, key, out value);

    public IStoreCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool backward = false) =>
        new MergingCursor(Layers, from, to, backward);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => active.Put(key, value);

    public void Delete(ReadOnlySpan<byte> key) => active.Delete(key, Older);

    public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => active.DeleteRange(from, to);

    /// <summary>Takes the writes of a committed transaction out of their layer.</summary>
    public void Apply(MemoryLayer writes)
    {
        lock (Gate)
            active.Absorb(writes, Older);
    }

    /// <summary>Begins to write the memory to the disk, together with <see cref="Checkpoint"/>. Does nothing during another flush.</summary>
    public void BeginFlush()
    {
        if (frozen is not null)
            return;
        Flushed = Checkpoint;
        if (active.IsEmpty)
        {
            (ofTables, needsSave) = (Flushed, true);
            return;
        }

        ILayer[] written = [active];
        lock (Gate)
        {
            (frozen, active) = (active, new MemoryLayer());
            Install(tables, frozen);
        }

        (long id, bool isOldest) = (files.Disk.NextId(), tables.Length == 0);
        flushing = Start(() => files.Write(id, written, isOldest, CancellationToken.None));
    }

    /// <summary>Takes the results of jobs, and starts the next ones.</summary>
    /// <exception cref="StoreDamagedException">A read has failed, on any thread. The store needs <see cref="ClearAsync"/>.</exception>
    /// <exception cref="IOException">A write has failed.</exception>
    public void Maintain()
    {
        foreach (TableFile table in tables)
        {
            if (table.Damage is { } damage)
                throw new StoreDamagedException(damage.Message, damage);
        }

        TakeResults();
        if (merging is null && (needsSave || tables.Length > 1) && !stopMerging.IsCancellationRequested)
            BeginMerge();
        if (saving is not null || !needsSave)
            return;
        (Checkpoint checkpoint, TableFile[] current, string[] unused) = (ofTables, tables, [.. obsolete]);
        obsolete.Clear();
        needsSave = false;
        saving = Start(() =>
        {
            files.Save(checkpoint, current, unused);
            return null;
        });
    }

    /// <summary>Writes the memory to the disk, so that the next start restores nothing, and closes the files. Also if that fails.</summary>
    public async Task CloseAsync()
    {
        try
        {
            await StopMergingAsync();
            while (flushing is not null || saving is not null || needsSave || !active.IsEmpty || Flushed != Checkpoint)
            {
                if (!active.IsEmpty || Flushed != Checkpoint)
                    BeginFlush();
                await ((flushing ?? saving)?.Ended ?? Task.CompletedTask);
                Maintain();
            }
        }
        finally
        {
            await ReleaseAsync();
        }
    }

    /// <summary>Drops all state, and the files.</summary>
    public async Task ClearAsync()
    {
        await ReleaseAsync();
        await files.Disk.RunAsync(files.Delete);
        stopMerging = new CancellationTokenSource();
    }

    private void TakeResults()
    {
        if (saving is { IsDone: true })
        {
            saving.ThrowIfFailed();
            saving = null;
        }

        if (flushing is { IsDone: true })
        {
            flushing.ThrowIfFailed();
            Install([flushing.Table!, .. tables], null);
            (flushing, ofTables, needsSave) = (null, Flushed, true);
        }

        if (merging is not { IsDone: true })
            return;
        merging.ThrowIfFailed();
        int first = Array.IndexOf(tables, merged[0]);
        Replace([.. tables[..first], merging.Table!, .. tables[(first + merged.Length)..]], merged);
        merging = null;
    }

    private void BeginMerge()
    {
        if (needsSave && MergePolicy.ToDrop(tables) is { Length: > 0 } dropped)
            Replace([.. tables.Except(dropped)], dropped);
        if (MergePolicy.ToMerge(tables) is not { } chosen || !files.Disk.TryBeginMerge(isUrgent: HasTooManyTables))
            return;
        merged = chosen;
        (long id, bool isOldest, CancellationToken stop) = (files.Disk.NextId(), chosen[^1] == tables[^1], stopMerging.Token);
        merging = new DiskJob(
            files.Disk,
            () => files.Write(id, [.. chosen], isOldest, stop),
            () =>
            {
                files.Disk.EndMerge();
                Wake();
            }
        );
    }

    private DiskJob Start(Func<TableFile?> work) => new(files.Disk, work, () => Wake());

    private void Replace(TableFile[] next, TableFile[] gone)
    {
        Invariant.That(!next.Intersect(gone).Any());
        Install(next, frozen);
        foreach (TableFile table in gone)
        {
            table.Dispose();
            obsolete.Add(table.Name);
        }

        needsSave = true;
    }

    private void Install(TableFile[] next, MemoryLayer? beingFlushed)
    {
        lock (Gate)
        {
            (tables, frozen) = (next, beingFlushed);
            Layers = frozen is null ? [active, .. tables] : [active, frozen, .. tables];
        }
    }

    private async Task StopMergingAsync()
    {
        stopMerging.Cancel();
        await (merging?.Ended ?? Task.CompletedTask);
        merging?.Table?.Dispose();
        merging = null;
    }

    private async Task ReleaseAsync()
    {
        await StopMergingAsync();
        await (flushing?.Ended ?? Task.CompletedTask);
        await (saving?.Ended ?? Task.CompletedTask);
        flushing?.Table?.Dispose();
        (flushing, saving, active) = (null, null, new MemoryLayer());
        Replace([], tables);
        Install([], null);
        obsolete.Clear();
        needsSave = false;
        Checkpoint = Flushed = ofTables = Checkpoint.Start;
    }
}
