namespace Moldau.Connect.Postgres;

// The members have the names of the keys' values, without underscores and hyphens.
internal enum SnapshotMode
{
    Initial,
    InitialOnly,
    NoData,
    Always,
    WhenNeeded,
}

internal enum PublicationMode
{
    AllTables,
    Filtered,
    NoTables,
    Disabled,
}

internal enum MismatchStrategy
{
    NoValidation,
    TrustOffset,
    TrustSlot,
    TrustGreaterLsn,
}

internal enum DecimalMode
{
    Precise,
    Double,
    String,
}

internal enum TimeMode
{
    Adaptive,
    AdaptiveTimeMicroseconds,
    Connect,
    IsoString,
    Microseconds,
    Nanoseconds,

    /// <summary>What the adaptive modes choose up to precision 3. The key does not have this value.</summary>
    Milliseconds,
}

internal enum BinaryMode
{
    Bytes,
    Base64,
    Base64UrlSafe,
    Hex,
}

internal enum NameMode
{
    None,
    Avro,
    AvroUnicode,
}

/// <summary>Defines how a column is handled if its type has no matching field type.</summary>
internal enum UnknownTypes
{
    Text,
    Bytes,
    LeftOut,
}

/// <summary>Defines what follows a value that its field cannot hold.</summary>
internal enum ConversionFailure
{
    /// <summary>The table is incomplete. This is the default, and the key does not have this value.</summary>
    Incomplete,
    Warn,
    Skip,
    Fail,
}

[Flags]
internal enum Operations
{
    None = 0,
    Insert = 1,
    Update = 2,
    Delete = 4,
    Truncate = 8,
    Rows = Insert | Update | Delete,
    All = Rows | Truncate,
}
