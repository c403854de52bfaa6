using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>The clock of an operator: the highest time of its records, but not beyond its <see cref="Watermark"/>.</summary>
internal sealed class EventClock
{
    // The least time without a record after which an operator follows the others although that could make records of its own input late.
    private const long QuietMinMs = 30_000;

    private readonly TaskContext task;
    private readonly Mark seen;
    private readonly Watermark? watermark;
    private Watermark? lead;
    private Func<bool> hasPending = static () => false;
    private long quietMs;
    private long heldMs;
    private long observedAtMs;

    /// <summary>Initializes a clock with its committed time.</summary>
    /// <param name="task">The task.</param>
    /// <param name="name">The name under which it is committed.</param>
    /// <param name="plan">What holds it back; null if nothing does.</param>
    public EventClock(TaskContext task, string name, WatermarkPlan? plan)
    {
        (this.task, seen, observedAtMs) = (task, task.Memory.Clock(name), task.WallTimeMs);
        task.Clocks.Add(this);
        if (plan is null || task.IgnoresWatermarks)
            return;
        watermark = new Watermark(task, plan);
        heldMs = task.Memory.Note(TaskMemory.ShortKey('h', name), () => heldMs < seen.Value ? heldMs : null) ?? seen.Value;
    }

    /// <summary>Initializes a clock that is not committed, and that nothing holds back.</summary>
    public EventClock(TaskContext task) => (this.task, seen) = (task, new Mark(-1));

    /// <summary>Gets or sets the operator under which the status shows the clock; null if it does not.</summary>
    public string? Operator { get; set; }

    /// <summary>Gets what keeps the clock behind the records of its operator; null if nothing does.</summary>
    public string? HeldBy => heldMs < seen.Value ? watermark?.HeldBy : null;

    public long Value => watermark is null ? seen.Value : heldMs;

    /// <summary>Gets the highest time of the records.</summary>
    public long SeenMs => seen.Value;

    /// <summary>Gets a time that the clocks of the single inputs of the operator must not pass.</summary>
    public long LimitMs => watermark is null ? long.MaxValue : heldMs;

    /// <summary>Gets or sets how far the clock may stay behind its records before the task asks for the progress of the others.</summary>
    public long SlackMs { get; set; }

    public bool AwaitsProgress => (watermark is not null && Math.Max(heldMs, watermark.PromisedMs) < seen.Value - SlackMs) || Follows;

    private bool Follows => lead is not null && task.WallTimeMs - observedAtMs >= quietMs && hasPending();

    /// <summary>Holds the clock back for the records that wait at its own operator.</summary>
    public void WaitFor(Backlog backlog) => watermark?.OwnHolds.Add(backlog.EarliestMs);

    /// <summary>Lets the clock follow the other partitions while the operator gets no records and has pending results.</summary>
    public void FollowWhile(Step step, Func<bool> isPending)
    {
        if (task.IgnoresWatermarks || task.Time.LeadOf(step) is not { } plan)
            return;
        (lead, hasPending) = (new Watermark(task, plan), isPending);
        quietMs = plan.Sources.All(task.Time.IsBounded)
            ? InputActivity.ShortIdleMs
            : Math.Max(QuietMinMs, task.IdlePartitionMs ?? InputActivity.LongIdleMs);
    }

    /// <summary>Notes the time of a record.</summary>
    public void Observe(long timeMs)
    {
        observedAtMs = task.WallTimeMs;
        seen.Raise(timeMs);
        if (watermark is not null && timeMs > heldMs && watermark.PromisedMs > heldMs)
            heldMs = Math.Max(heldMs, Math.Min(timeMs, watermark.TimeMs));
    }

    /// <summary>Moves the clock of an idle operator, regardless of the watermark.</summary>
    public void Force(long timeMs)
    {
        seen.Raise(timeMs);
        heldMs = Math.Max(heldMs, timeMs);
    }

    public void Follow(UpstreamProgress progress)
    {
        watermark?.Follow(progress);
        lead?.Follow(progress);
    }

    /// <summary>Catches up with the watermark, between records. Returns whether the clock has moved.</summary>
    public bool Advance()
    {
        long before = Value;
        watermark?.Review();
        if (watermark is not null && heldMs < seen.Value)
            heldMs = Math.Max(heldMs, Math.Min(seen.Value, watermark.TimeMs));
        if (Follows)
        {
            lead!.Review();
            if (lead.PromisedMs < long.MaxValue)
                Force(lead.TimeMs);
        }

        return Value > before;
    }
}
