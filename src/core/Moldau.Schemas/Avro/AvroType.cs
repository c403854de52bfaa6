namespace Moldau.Schemas.Avro;

/// <summary>Defines the types of Avro.</summary>
public enum AvroType
{
    /// <summary>No value.</summary>
    Null,

    /// <summary>True or false.</summary>
    Boolean,

    /// <summary>A 32-bit integer.</summary>
    Int,

    /// <summary>A 64-bit integer.</summary>
    Long,

    /// <summary>A 32-bit floating-point number.</summary>
    Float,

    /// <summary>A 64-bit floating-point number.</summary>
    Double,

    /// <summary>Bytes.</summary>
    Bytes,

    /// <summary>Text.</summary>
    String,

    /// <summary>Named fields.</summary>
    Record,

    /// <summary>One of several symbols.</summary>
    Enum,

    /// <summary>Values in an order.</summary>
    Array,

    /// <summary>Values with keys, which are text.</summary>
    Map,

    /// <summary>A value of one of several types.</summary>
    Union,

    /// <summary>A fixed number of bytes.</summary>
    Fixed,
}
