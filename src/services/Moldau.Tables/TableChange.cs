namespace Moldau.Tables;

/// <summary>Specifies a change of a table.</summary>
public enum TableChangeKind
{
    /// <summary>A change by the first release, which did not record its kind.</summary>
    Unknown,

    /// <summary>The table was defined.</summary>
    Create,

    /// <summary>The table got another owner.</summary>
    Alter,

    /// <summary>The table was paused.</summary>
    Pause,

    /// <summary>The table was resumed.</summary>
    Resume,

    /// <summary>The error rows were asked to be replayed.</summary>
    Retry,

    /// <summary>The definition was deleted.</summary>
    Delete,
}

/// <summary>Describes an accepted change of a table.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="User">The principal that has made it; null if that is unknown.</param>
/// <param name="Time">The time of its record.</param>
public sealed record TableChange(TableChangeKind Kind, string? User, DateTimeOffset Time);

/// <summary>Describes a record in the topic of definitions that has no effect.</summary>
/// <param name="Table">The name of the table, which need not exist.</param>
/// <param name="Offset">The offset of the record.</param>
/// <param name="Reason">Why it is ignored.</param>
/// <param name="Noticed">When that was noticed.</param>
public sealed record IgnoredChange(string Table, long Offset, string Reason, DateTimeOffset Noticed);
