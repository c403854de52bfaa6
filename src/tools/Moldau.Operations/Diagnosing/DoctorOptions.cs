using Moldau.Operations.Connectors;

namespace Moldau.Operations.Diagnosing;

/// <summary>Represents how long an examination lasts, and from where on it reports something.</summary>
internal sealed record DoctorOptions
{
    /// <summary>Gets the time between two looks at the cluster.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Gets how long groups are watched if one of them is behind or rebalances: three times the usual time between commits.
    /// </summary>
    public TimeSpan Watch { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Gets the age from which an unread record or an open transaction is reported.</summary>
    public TimeSpan Behind { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Gets a factor for the rates from which clients are reported. Tests use 0, and so depend on totals only.</summary>
    public double RateFactor { get; init; } = 1;

    /// <summary>Gets the Connect cluster whose connectors are examined too; null for none.</summary>
    public ConnectApi? Connect { get; init; }

    /// <summary>Gets whether findings may contain keys of records.</summary>
    public bool NamesKeys { get; init; } = true;
}
