namespace Moldau.Client.Admin;

/// <summary>Selects groups. Those that match all given conditions are listed.</summary>
public sealed record GroupFilter
{
    /// <summary>Gets the types: <c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>. Default all.</summary>
    public IReadOnlyCollection<string> Types { get; init; } = [];

    /// <summary>Gets the states, for example <c>Stable</c> or <c>Empty</c>. Default all.</summary>
    public IReadOnlyCollection<string> States { get; init; } = [];

    /// <summary>
    /// Returns whether a group matches. Brokers before Apache Kafka 3.8 return no types, and have classic groups only; those before 2.6
    /// return no states.
    /// </summary>
    internal bool Matches(GroupListing group) =>
        (Types.Count == 0 || Types.Contains(group.Type.Length > 0 ? group.Type : "classic", StringComparer.OrdinalIgnoreCase))
        && (States.Count == 0 || States.Contains(group.State, StringComparer.OrdinalIgnoreCase));
}
