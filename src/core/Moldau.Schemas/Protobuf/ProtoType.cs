namespace Moldau.Schemas.Protobuf;

/// <summary>Represents a message or an enum with its place. Thread-safe: indexes are built on first use, perhaps twice.</summary>
/// <param name="table">The table in which the types of its fields are found.</param>
/// <param name="fullName">The name with its package and the messages around it.</param>
internal sealed class ProtoType(ProtoTypeTable table, string fullName)
{
    private Dictionary<int, ProtoMember>? byNumber;
    private Dictionary<string, ProtoMember>? byName;
    private Dictionary<string, ProtoMember>? byJsonName;
    private Dictionary<int, string>? constantNames;
    private Dictionary<string, int>? constantNumbers;
    private int[]? withDefault;

    public string FullName => fullName;

    /// <summary>Gets the package; empty if there is none.</summary>
    public string Package { get; init; } = "";

    /// <summary>Gets whether another file defines the type.</summary>
    public bool IsImported { get; init; }

    /// <summary>Gets the message; null for an enum.</summary>
    public ProtoMessage? Message
    {
        get;
        init
        {
            field = value;
            if (value is { IsMapEntry: true })
                MapType = $"map<{TypeOf("key")}, {TypeOf("value")}>";

            string? TypeOf(string name) => value?.Fields.Find(part => part.Name == name)?.Type;
        }
    }

    /// <summary>Gets the enum; null for a message.</summary>
    public ProtoEnum? Enum { get; init; }

    /// <summary>Gets the name without the package.</summary>
    public string LocalName => Package.Length == 0 ? FullName : FullName[(Package.Length + 1)..];

    /// <summary>Gets the type of a field of an entry of a map, as <c>map&lt;string, int32&gt;</c>; null for other types.</summary>
    public string? MapType { get; private init; }

    /// <summary>Gets the numbers of the fields without presence, which have their default when they are absent.</summary>
    public int[] FieldsWithDefault =>
        withDefault ??= [
            .. Message!.Fields.Select(each => ByNumber[each.Number]).Where(HasDefault).Select(static each => each.Field.Number),
        ];

    /// <summary>Gets the fields that each message must have.</summary>
    public ProtoField[] RequiredFields => field ??= [.. Message!.Fields.Where(static each => each.Label == "required")];

    private Dictionary<int, ProtoMember> ByNumber =>
        byNumber ??= (Message?.AllFields ?? [])
            .DistinctBy(static each => each.Number)
            .ToDictionary(static each => each.Number, each => new ProtoMember(table, each, FullName));

    public ProtoMember? FindField(int number) => ByNumber.GetValueOrDefault(number);

    /// <summary>Returns a field by its name, or a group by that of its type, too.</summary>
    public ProtoMember? FindField(string name)
    {
        byName ??= ByNumber
            .Values.SelectMany(static member => ((string[])[member.Key, member.Field.WireName]).Select(key => (key, member)))
            .DistinctBy(static pair => pair.key)
            .ToDictionary();
        return byName.GetValueOrDefault(name);
    }

    /// <summary>Returns a field by its name in JSON, or by its declared name.</summary>
    public ProtoMember? FindJsonField(string name)
    {
        byJsonName ??= ByNumber.Values.DistinctBy(static member => member.JsonName).ToDictionary(static member => member.JsonName);
        return byJsonName.GetValueOrDefault(name) ?? FindField(name);
    }

    /// <summary>Returns the first constant with a number; null if there is none.</summary>
    public string? FindConstant(int number) =>
        (
            constantNames ??= Enum!
                .Constants.DistinctBy(static each => each.Number)
                .ToDictionary(static each => each.Number, static each => each.Name)
        ).GetValueOrDefault(number);

    /// <summary>Returns the number of a constant; null if there is none.</summary>
    public int? FindConstant(string name) =>
        (
            constantNumbers ??= Enum!
                .Constants.DistinctBy(static each => each.Name)
                .ToDictionary(static each => each.Name, static each => each.Number)
        ).TryGetValue(name, out int number)
            ? number
            : null;

    private bool HasDefault(ProtoMember member) =>
        member.IsRepeated || (member.Field.Label is null && table.Syntax is not (null or "proto2") && member.Type?.Message is null);
}

/// <summary>Represents a field of a message, or an extension, with its type.</summary>
/// <param name="scope">The full name of the message that declares the field, or the package.</param>
internal sealed class ProtoMember(ProtoTypeTable table, ProtoField declared, string scope)
{
    public ProtoField Field => declared;

    public string FullName => ProtoTypeTable.Join(scope, declared.WireName);

    /// <summary>Gets the enum or message, which is that of the entries for a map; null for a scalar, and if it is not defined.</summary>
    public ProtoType? Type { get; } =
        declared.MapEntry() is { } entry
            ? new ProtoType(table, ProtoTypeTable.Join(scope, entry.Name)) { Message = entry }
            : table.Find(declared.Group?.Name ?? declared.Type, scope);

    public bool IsGroup => declared.Group is not null || declared.IsDelimited;

    /// <summary>Gets the name in the value of an option, where a group has that of its type.</summary>
    public string Key => (IsGroup ? Type?.Message?.Name : null) ?? declared.Name;

    public bool IsRepeated => declared.Label == "repeated" || Type?.MapType is not null;

    public string JsonName =>
        field ??= ProtoOption.Find(declared.Options, "json_name")?.Text ?? ProtoKnownJson.CamelCase(declared.WireName);

    /// <summary>Returns the values that the encoded parts of the field stand for: one, unless the field is repeated.</summary>
    public IEnumerable<ProtoPart> ValuesOf(List<ProtoPart> parts) =>
        IsRepeated ? parts.SelectMany(part => part.Unpack(Type?.Enum is null ? declared.Type : "int32", isText: Type?.Message is not null))
        : Type?.Message is null ? [parts.LastOrDefault()]
        : [ProtoPart.Merge(parts)];
}
