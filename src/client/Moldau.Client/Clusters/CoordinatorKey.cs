namespace Moldau.Client.Clusters;

/// <summary>Defines what brokers coordinate. The values are those of FindCoordinator.</summary>
internal enum CoordinatorType : sbyte
{
    /// <summary>A group.</summary>
    Group = 0,

    /// <summary>A transactional id.</summary>
    Transaction = 1,
}

/// <summary>Represents a group or transactional id that has a coordinator.</summary>
internal readonly record struct CoordinatorKey(CoordinatorType Type, string Name)
{
    public static CoordinatorKey Group(string id) => new(CoordinatorType.Group, id);

    public static CoordinatorKey Transaction(string transactionalId) => new(CoordinatorType.Transaction, transactionalId);

    public override string ToString() => Type == CoordinatorType.Group ? $"group '{Name}'" : $"transactional id '{Name}'";
}
