using Moldau.Registry;

namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>Represents an id of a registry. Each context counts its own.</summary>
/// <param name="Context">The prefix of the context's subjects; empty for the default context.</param>
/// <param name="Id">The id.</param>
internal readonly record struct ContextId(string Context, int Id)
{
    /// <summary>Gets the path of the schema.</summary>
    public string Path =>
        FormattableString.Invariant($"schemas/ids/{Id}") + (Context.Length == 0 ? "" : $"?subject={Uri.EscapeDataString(Context)}");
}

/// <summary>Represents one reading of all selected subjects of a registry.</summary>
/// <param name="Registry">The schemas.</param>
/// <param name="Number">The number of the refresh that has made it.</param>
/// <param name="At">The timestamp of its end.</param>
/// <param name="Took">Its duration.</param>
/// <param name="BeganMs">The time of which it has all schemas.</param>
internal sealed record RegistrySweep(SchemaRegistry Registry, long Number, long At, TimeSpan Took, long BeganMs)
{
    /// <summary>Gets the ids of its schemas.</summary>
    public required IReadOnlySet<int> Ids { get; init; }

    /// <summary>Gets the ids that records use and the registry has, and that belong to no selected subject.</summary>
    public required IReadOnlySet<int> Unselected { get; init; }

    /// <summary>Gets the next id of each context. Empty if the sweep has met new ids, because it may have missed others below them.</summary>
    public required IReadOnlyList<ContextId> NextIds { get; init; }

    /// <summary>Returns whether another sweep is of no use for a record with an id.</summary>
    public bool Knows(int id) => Ids.Contains(id) || Unselected.Contains(id);
}
