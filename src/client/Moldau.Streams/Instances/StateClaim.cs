using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Instances;

/// <summary>Describes up to where a store has to be restored.</summary>
/// <param name="End">The high watermark of its changelog, after the last transaction of the former owner had ended.</param>
/// <param name="Committed">The metadata of the committed offsets of its task.</param>
internal readonly record struct RestoreGoal(long End, OffsetMetadata[] Committed);

/// <summary>
/// Represents the request of a thread for the stores of a task. The <see cref="StateKeeper"/> grants it when they are restored, and does not
/// touch them until the thread has released it. Each field is written by one side.
/// </summary>
internal sealed class StateClaim(TaskId task, Action wake)
{
    private volatile RestoreGoal[]? goals;
    private volatile bool isGranted,
        isVoid,
        isInUse,
        isReleased;

    public TaskId Task => task;

    /// <summary>Gets what wakes the thread.</summary>
    public Action Wake => wake;

    /// <summary>Gets or sets the goal of each store; null until the thread knows them.</summary>
    public RestoreGoal[]? Goals
    {
        get => goals;
        set => goals = value;
    }

    public bool IsGranted
    {
        get => isGranted;
        set => isGranted = value;
    }

    /// <summary>Gets or sets whether a changelog has lost records since the goals were looked up. The thread makes another claim.</summary>
    public bool IsVoid
    {
        get => isVoid;
        set => isVoid = value;
    }

    /// <summary>Gets or sets whether the thread has started the task.</summary>
    public bool IsInUse
    {
        get => isInUse;
        set => isInUse = value;
    }

    public bool IsReleased
    {
        get => isReleased;
        set => isReleased = value;
    }
}
