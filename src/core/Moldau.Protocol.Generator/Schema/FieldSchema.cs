namespace Moldau.Protocol.Messages;

/// <summary>Types of fields and array elements.</summary>
public enum FieldKind
{
    /// <summary>A boolean in one byte.</summary>
    Bool,

    /// <summary>A signed 8-bit integer.</summary>
    Int8,

    /// <summary>A signed 16-bit integer.</summary>
    Int16,

    /// <summary>An unsigned 16-bit integer.</summary>
    UInt16,

    /// <summary>A signed 32-bit integer.</summary>
    Int32,

    /// <summary>An unsigned 32-bit integer.</summary>
    UInt32,

    /// <summary>A signed 64-bit integer.</summary>
    Int64,

    /// <summary>A 64-bit floating-point number.</summary>
    Float64,

    /// <summary>A 128-bit id.</summary>
    Uuid,

    /// <summary>Text in UTF-8.</summary>
    String,

    /// <summary>A sequence of bytes.</summary>
    Bytes,

    /// <summary>Record batches.</summary>
    Records,

    /// <summary>A struct with fields of its own.</summary>
    Struct,
}

/// <summary>A field of a message or struct, as described in its schema file.</summary>
public sealed class FieldSchema
{
    internal FieldSchema(string name, string type)
    {
        Name = name;
        Type = type;
        JsonName = char.ToLowerInvariant(name[0]) + name.Substring(1);
        PropertyName = char.ToUpperInvariant(name[0]) + name.Substring(1);
        IsArray = type.StartsWith("[]", StringComparison.Ordinal);
        ElementType = IsArray ? type.Substring(2) : type;
        Kind = KindOf(ElementType);
    }

    /// <summary>Gets the name in the schema.</summary>
    public string Name { get; }

    /// <summary>Gets the name in the JSON form, which starts with a lower-case letter.</summary>
    public string JsonName { get; }

    /// <summary>Gets the name of the property, which starts with an upper-case letter.</summary>
    public string PropertyName { get; }

    /// <summary>Gets the type as written: <c>int32</c>, <c>[]FetchTopic</c>.</summary>
    public string Type { get; }

    /// <summary>Gets whether the field is an array.</summary>
    public bool IsArray { get; }

    /// <summary>Gets the type of the value, or of the elements if the field is an array.</summary>
    public string ElementType { get; }

    /// <summary>Gets the kind of the value, or of the elements if the field is an array.</summary>
    public FieldKind Kind { get; }

    /// <summary>Gets the struct if <see cref="Kind"/> is <see cref="FieldKind.Struct"/>.</summary>
    public StructSchema? Struct { get; internal set; }

    /// <summary>Gets whether the struct is defined in place, under the field.</summary>
    public bool DefinesStruct { get; internal set; }

    /// <summary>Gets the versions that have the field, as written; null if only <see cref="TaggedText"/> contains them.</summary>
    public string? VersionsText { get; internal set; } = "0+";

    /// <summary>Gets the versions that allow null, as written.</summary>
    public string? NullableText { get; internal set; }

    /// <summary>Gets the versions in which the field is in the tagged section, as written.</summary>
    public string? TaggedText { get; internal set; }

    /// <summary>Gets the versions with compact encoding, as written, if the field differs from its message.</summary>
    public string? FlexibleText { get; internal set; }

    /// <summary>Gets the tag.</summary>
    public int? Tag { get; internal set; }

    /// <summary>Gets the default as written; null for zero or empty.</summary>
    public string? Default { get; internal set; }

    /// <summary>Gets whether Kafka's message definition writes the default as a JSON literal instead of a string.</summary>
    public bool DefaultIsBare { get; internal set; }

    /// <summary>
    /// Gets whether a value may be omitted in versions that lack the field; null if the schema does not specify it, which means no.
    /// </summary>
    public bool? Ignorable { get; internal set; }

    /// <summary>Gets whether the field is a key of the array that contains its struct.</summary>
    public bool IsMapKey { get; internal set; }

    /// <summary>Gets whether Kafka's message definition marks the field as <c>zeroCopy</c>.</summary>
    public bool IsZeroCopy { get; internal set; }

    /// <summary>Gets whether a string cache is used for the field.</summary>
    public bool IsInterned { get; internal set; }

    /// <summary>Gets the entity type of an id: <c>brokerId</c>, <c>topicName</c>.</summary>
    public string? EntityType { get; internal set; }

    /// <summary>Gets the comment in the schema file.</summary>
    public string? Comment { get; internal set; }

    /// <summary>Gets the versions that have the field.</summary>
    public VersionRange Versions { get; internal set; } = VersionRange.All;

    /// <summary>Gets the versions that allow null.</summary>
    public VersionRange NullableVersions { get; internal set; } = VersionRange.None;

    /// <summary>Gets the versions in which the field is in the tagged section.</summary>
    public VersionRange TaggedVersions { get; internal set; } = VersionRange.None;

    /// <summary>
    /// Gets whether the default is null. A null that is a JSON literal in Kafka's message definition means that there is no default.
    /// </summary>
    public bool DefaultIsNull => Default == "null" && !DefaultIsBare;

    private static FieldKind KindOf(string type) =>
        type switch
        {
            "bool" => FieldKind.Bool,
            "int8" => FieldKind.Int8,
            "int16" => FieldKind.Int16,
            "uint16" => FieldKind.UInt16,
            "int32" => FieldKind.Int32,
            "uint32" => FieldKind.UInt32,
            "int64" => FieldKind.Int64,
            "float64" => FieldKind.Float64,
            "uuid" => FieldKind.Uuid,
            "string" => FieldKind.String,
            "bytes" => FieldKind.Bytes,
            "records" => FieldKind.Records,
            _ => FieldKind.Struct,
        };
}

/// <summary>A struct inside a message.</summary>
public sealed class StructSchema
{
    internal StructSchema(string name, string? versionsText)
    {
        Name = name;
        ClassName = name;
        VersionsText = versionsText;
    }

    /// <summary>Gets the name in the schema.</summary>
    public string Name { get; }

    /// <summary>
    /// Gets the name of the nested class: the name in the schema, with the suffix <c>Entry</c> if a field or the message has the same name.
    /// </summary>
    public string ClassName { get; internal set; }

    /// <summary>Gets the versions of a separately defined struct, as written; null for a struct defined under a field.</summary>
    public string? VersionsText { get; }

    /// <summary>Gets the fields in the order of the wire format.</summary>
    public IReadOnlyList<FieldSchema> Fields { get; internal set; } = [];
}
