using Moldau.Runtime;
using Moldau.Tables.Lake;
using Moldau.Tables.Working;

namespace Moldau.Tables.Upkeep;

/// <summary>Merges files, expires snapshots and removes orphans of a table and its errors, beside their writer. A failure only delays a chore.</summary>
/// <param name="errors">Returns the table of errors, if it exists.</param>
internal sealed class TableUpkeep(string name, TableProgress progress, LakeTable rows, Func<LakeTable?> errors)
{
    private readonly WorkerContext context = rows.Context;
    private readonly Dictionary<LakeTable, FileMerge> merges = [];

    /// <param name="due">When each chore is next due; empty before the first run.</param>
    public async Task RunAsync(Dictionary<string, DateTimeOffset> due, CancellationToken cancellation)
    {
        Pacing pacing = context.Pacing;
        (string Task, TimeSpan Interval, Func<LakeTable, Task> Work)[] chores =
        [
            ("merge files", pacing.Merge, lake => context.Merges.RunAsync(() => MergeOf(lake).RunAsync(cancellation), cancellation)),
            ("expire snapshots", pacing.Expiry, lake => SnapshotExpiry.RunAsync(lake, cancellation)),
            ("remove orphans", pacing.Orphans, lake => OrphanRemoval.RunAsync(lake, cancellation)),
        ];
        // A worker that is restarted every few hours gets to the orphans too.
        foreach ((string task, TimeSpan interval, _) in chores)
            due.TryAdd(task, context.Now + (interval < pacing.Expiry ? interval : pacing.Expiry));
        while (await context.Scheduler.PauseAsync(TimeSpan.FromTicks(Math.Max(0, (due.Values.Min() - context.Now).Ticks)), cancellation))
        {
            (string task, TimeSpan interval, Func<LakeTable, Task> work) = chores.MinBy(chore => due[chore.Task]);
            DateTimeOffset began = context.Now;
            foreach (LakeTable lake in new[] { rows, errors() }.OfType<LakeTable>())
                await TryAsync(task, () => work(lake), interval, cancellation);
            // A chore takes at most half of the time.
            due[task] = context.Now + (context.Now - began > interval ? context.Now - began : interval);
        }
    }

    private FileMerge MergeOf(LakeTable lake) => merges.GetValueOrDefault(lake) ?? (merges[lake] = new FileMerge(lake));

    private async Task TryAsync(string task, Func<Task> work, TimeSpan interval, CancellationToken cancellation)
    {
        try
        {
            await work();
        }
        catch (SupersededException e)
        {
            context.Logger.ChoreFailed(name, task, e.Message);
        }
        catch (Exception e)
        {
            if (!cancellation.IsCancellationRequested)
                progress.Warn(task, e, interval < context.Pacing.Expiry ? interval * 2 : context.Pacing.Expiry);
        }
    }
}
