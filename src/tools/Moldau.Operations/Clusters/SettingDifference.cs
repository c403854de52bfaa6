namespace Moldau.Operations.Clusters;

/// <summary>Represents a cluster-wide setting in which a broker differs from others.</summary>
/// <param name="Broker">The id of the broker.</param>
/// <param name="Key">The key.</param>
/// <param name="Text">The difference and its consequence, as a phrase that follows "broker N".</param>
/// <param name="IsHarmful">Whether the cluster loses a feature on that broker.</param>
internal sealed record SettingDifference(int Broker, string Key, string Text, bool IsHarmful)
{
    /// <summary>Gets whether the broker is one of Apache Kafka or of an earlier release.</summary>
    public bool IsForeign { get; init; }

    /// <summary>
    /// Gets whether the cluster is not healthy, and plans avoid the broker. A foreign one is only reported, so that migrations and upgrades
    /// can proceed.
    /// </summary>
    public bool IsProblem => IsHarmful && !IsForeign;

    /// <summary>Returns the difference as a phrase that begins with the broker.</summary>
    public override string ToString() => $"broker {Broker} {Text}";
}
