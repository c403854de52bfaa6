using System.Globalization;

namespace Moldau.Simulation.Tests.Ledgers;

/// <summary>
/// The offset that the members of a group commit for one partition, one member after the other. It never goes back: not when a coordinator
/// moves, and not by a late commit of a member that has lost the partition.
/// </summary>
internal sealed class OffsetTrail(string name)
{
    private readonly List<Attempt> open = []; // without an answer that says what has become of it
    private long latest = -1;

    /// <summary>Gets the offset that nobody may be told an earlier one than.</summary>
    public long Latest => latest;

    /// <summary>A member is about to commit.</summary>
    public Attempt Begin(string member, long offset)
    {
        var attempt = new Attempt(member, offset, latest);
        open.Add(attempt);
        return attempt;
    }

    /// <summary>The commit was acknowledged.</summary>
    public void Acknowledge(Attempt attempt)
    {
        open.Remove(attempt);
        if (attempt.Offset < attempt.Floor)
            throw new BrokenPromiseException($"{name} goes back from {attempt.Floor}: {attempt} was accepted");
        latest = Math.Max(latest, attempt.Offset);
    }

    /// <summary>The commit was refused, and has no effect.</summary>
    public void Refuse(Attempt attempt) => open.Remove(attempt);

    /// <summary>Somebody was told the committed offset.</summary>
    /// <param name="offset">The offset; -1 if there is none.</param>
    /// <param name="floor">The value of <see cref="Latest"/> when the question was sent.</param>
    /// <param name="owner">The member that has the partition, and has asked; null for anybody else.</param>
    public void Read(long offset, long floor, string? owner)
    {
        // On another connection, an earlier commit of the same member can arrive after its next one.
        if (offset < floor && !open.Exists(attempt => attempt.Offset == offset))
            throw new BrokenPromiseException($"{name} goes back from {floor} to {offset}");
        if (offset > latest || offset < floor)
            latest = offset;
        // From now on, no other member may change the offset.
        if (owner is not null)
            open.RemoveAll(attempt => attempt.Member != owner);
    }

    /// <summary>Represents one commit.</summary>
    internal sealed record Attempt(string Member, long Offset, long Floor)
    {
        public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"the commit of {Offset} by {Member}");
    }
}
