using Moldau.Protocol;

namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Reverts what replayed records have changed in a shard if they cannot be appended. Kafka's coordinators have a SnapshotRegistry for this;
/// here one write is in progress at a time, so that a list of undo actions is enough.
/// </summary>
public sealed class UndoLog
{
    private readonly Stack<Action> actions = new();

    /// <summary>Gets whether a write is in progress. While a partition is loaded nothing is recorded.</summary>
    public bool IsRecording { get; private set; }

    /// <summary>Gets the number of the write in progress, or of the last one.</summary>
    public long WriteNumber { get; private set; }

    /// <summary>Adds the action that reverts a change, which is dropped if no write is in progress.</summary>
    public void Add(Action undo)
    {
        if (IsRecording)
            actions.Push(undo);
    }

    /// <summary>Begins a write: its records are about to be replayed.</summary>
    public void Begin()
    {
        Invariant.That(!IsRecording && actions.Count == 0);
        IsRecording = true;
        WriteNumber++;
    }

    /// <summary>Ends a write whose records have been appended.</summary>
    public void Commit()
    {
        IsRecording = false;
        actions.Clear();
    }

    /// <summary>Ends a write that failed: reverts every change since <see cref="Begin"/>, the last one first.</summary>
    public void Revert()
    {
        IsRecording = false;
        while (actions.TryPop(out Action? undo))
            undo();
    }
}
