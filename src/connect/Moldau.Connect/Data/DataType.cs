namespace Moldau.Connect.Data;

/// <summary>The types of Connect's data model. Each names the .NET type of its values.</summary>
public enum DataType
{
    /// <summary>An <see cref="sbyte"/>.</summary>
    Int8,

    /// <summary>A <see cref="short"/>.</summary>
    Int16,

    /// <summary>An <see cref="int"/>, or an <see cref="Instant"/> for <see cref="Schema.Date"/> and <see cref="Schema.Time"/>.</summary>
    Int32,

    /// <summary>A <see cref="long"/>, or an <see cref="Instant"/> for <see cref="Schema.Timestamp"/>.</summary>
    Int64,

    /// <summary>A <see cref="float"/>.</summary>
    Float32,

    /// <summary>A <see cref="double"/>.</summary>
    Float64,

    /// <summary>A <see cref="bool"/>.</summary>
    Boolean,

    /// <summary>A <see cref="string"/>.</summary>
    String,

    /// <summary>An array of <see cref="byte"/>, or a <see cref="BigDecimal"/> for <see cref="Schema.Decimal"/>.</summary>
    Bytes,

    /// <summary>An <c>IReadOnlyList&lt;object?&gt;</c>.</summary>
    Array,

    /// <summary>An <c>IReadOnlyDictionary&lt;object, object?&gt;</c>. Converters write its entries in their order.</summary>
    Map,

    /// <summary>A <see cref="Data.Struct"/>.</summary>
    Struct,
}

/// <summary>The schemas whose values have a .NET type of their own. Other named schemas, such as Debezium's, have their plain values.</summary>
public enum LogicalType
{
    /// <summary>A schema with plain values.</summary>
    None,

    /// <summary>See <see cref="Schema.Decimal"/>.</summary>
    Decimal,

    /// <summary>See <see cref="Schema.Date"/>.</summary>
    Date,

    /// <summary>See <see cref="Schema.Time"/>.</summary>
    Time,

    /// <summary>See <see cref="Schema.Timestamp"/>.</summary>
    Timestamp,
}
