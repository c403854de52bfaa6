using System.Collections.Immutable;

namespace Moldau.Metadata.Control;

/// <summary>Provides methods for lists of replicas.</summary>
internal static class ReplicaLists
{
    /// <summary>Returns the list without some ids.</summary>
    internal static ImmutableArray<int> Without(this ImmutableArray<int> replicas, params ReadOnlySpan<int> removed)
    {
        var kept = ImmutableArray.CreateBuilder<int>(replicas.Length);
        foreach (int replica in replicas)
        {
            if (!removed.Contains(replica))
                kept.Add(replica);
        }

        return kept.Count == replicas.Length ? replicas : kept.ToImmutable();
    }

    /// <summary>Returns whether every element of <paramref name="part"/> is in <paramref name="whole"/>.</summary>
    internal static bool ContainsAll(this ImmutableArray<int> whole, ImmutableArray<int> part) => part.All(whole.Contains);

    /// <summary>Returns whether a list is a valid ISR: a set of replicas without duplicates.</summary>
    internal static bool IsValidIsr(ImmutableArray<int> replicas, ImmutableArray<int> isr) =>
        replicas.ContainsAll(isr) && isr.Distinct().Count() == isr.Length;
}
