namespace Moldau.Declarative.Planning;

/// <summary>Specifies what happens to a resource.</summary>
internal enum ChangeAction
{
    Create,
    Update,
    Delete,
}

/// <summary>Represents a value before and after a change; null if it is not set. A secret is shown by its reference.</summary>
internal sealed record FieldChange(string Key, string? Before, string? After);

/// <summary>Represents the change of one resource, as a plan shows it.</summary>
/// <param name="Action">What happens.</param>
/// <param name="Kind">The kind, such as <c>topic</c>.</param>
/// <param name="Name">The name.</param>
internal sealed record ResourceChange(ChangeAction Action, string Kind, string Name)
{
    public IReadOnlyList<FieldChange> Fields { get; init; } = [];

    /// <summary>
    /// Gets what tells the data that the change destroys from later data of the same name. Empty if it destroys none; null if the cluster
    /// does not tell, so that no code can consent to it.
    /// </summary>
    public string? Id { get; init; } = "";

    /// <summary>Gets the consequences that need consent.</summary>
    public IReadOnlyList<string> Risks { get; init; } = [];

    /// <inheritdoc/>
    public override string ToString() => $"{Kind} {Name}";
}

/// <summary>Represents changes that one call makes.</summary>
internal sealed record PlanStep(IReadOnlyList<ResourceChange> Changes, Func<Task> Run)
{
    public PlanPhase Phase { get; init; }

    /// <summary>Gets what the call asks; null if no command has a check for that.</summary>
    public PlannedRequest? Request { get; init; }
}

/// <summary>Specifies when a step runs. Within a phase, deletions come last.</summary>
internal enum PlanPhase
{
    /// <summary>Topic policies, which decide about the topics of the same plan.</summary>
    Policies = -1,

    Resources,

    /// <summary>Defaults that destroy records, after the topics have got the configs that protect them.</summary>
    Defaults,

    /// <summary>Users and ACLs, which may take rights that the other steps need.</summary>
    Access,

    /// <summary>ACLs after which the caller may be unable to change any.</summary>
    LockOut,
}
