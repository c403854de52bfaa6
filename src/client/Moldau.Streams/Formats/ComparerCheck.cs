using System.Collections.Concurrent;

namespace Moldau.Streams.Formats;

/// <summary>
/// Refuses to store a value with a comparer that it would lack when it is read again. A start cannot see a comparer that the code of an
/// operator passes. Thread-safe.
/// </summary>
/// <param name="copy">Writes a value and reads it again.</param>
/// <param name="isAccepted">Returns whether the application goes on without a comparer.</param>
internal sealed class ComparerCheck<T>(Func<T, T> copy, Func<HiddenMember, bool> isAccepted)
{
    // A comparer with a waiver may have other settings in each value.
    private const int VerifiedMax = 256;

    // A copy costs more than a write, so it is made once for each comparer.
    private readonly ConcurrentDictionary<PlacedComparer, bool> verified = new();

    /// <exception cref="TopologyException">The value would lose a comparer.</exception>
    public void Run(T value, string topic)
    {
        IReadOnlyCollection<PlacedComparer> comparers = CollectionComparers.Of(value, typeof(T));
        if (comparers.Count == 0 || comparers.All(verified.ContainsKey))
            return;
        IEnumerable<HiddenMember> lost = comparers
            .Except(CollectionComparers.Of(copy(value), typeof(T)))
            .Select(static each => each.AsHidden());
        if (lost.FirstOrDefault(each => !isAccepted(each)) is { } member)
            throw new TopologyException(
                $"JSON does not store {member.What}, so a value of '{topic}' would sort or match its items differently when it is read again: "
                    + "use the default comparer with normalized items, or a list that you sort. If the code passes the comparer again "
                    + $"each time, call Forget<{StateTypes.NameInCode(member.Owner)}>(\"{member.Member}\")"
            )
            {
                StopsTask = true,
            };
        if (verified.Count >= VerifiedMax)
            verified.Clear();
        foreach (PlacedComparer comparer in comparers)
            verified[comparer] = true;
    }
}
