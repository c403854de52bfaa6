namespace Moldau.Schemas.Protobuf;

/// <summary>Represents a .proto file.</summary>
internal sealed class ProtoFile
{
    /// <summary>
    /// Gets what the file says about its syntax: proto2, proto3 or an edition; null if it says nothing, which means proto2.
    /// </summary>
    public string? Syntax { get; set; }
    public bool IsProto2 => Syntax is null or "proto2";
    public bool IsEdition => Syntax is [>= '0' and <= '9', ..];
    public string? Package { get; set; }
    public List<string> Imports { get; } = [];

    /// <summary>Gets those of <see cref="Imports"/> that are weak.</summary>
    public HashSet<string> WeakImports { get; } = [];

    /// <summary>Gets the imports that only declare options. Generated code does not depend on them.</summary>
    public List<string> OptionImports { get; } = [];
    public List<string> PublicImports { get; } = [];
    public List<ProtoOption> Options { get; } = [];
    public List<ProtoMessage> Messages { get; } = [];
    public List<ProtoEnum> Enums { get; } = [];
    public List<ProtoExtend> Extends { get; } = [];
    public List<ProtoService> Services { get; } = [];
    public IEnumerable<ProtoMessage> Groups => ProtoField.GroupsOf([], Extends);
}

internal sealed class ProtoMessage(string name)
{
    public string Name => name;

    /// <summary>Gets export, local or null.</summary>
    public string? Visibility { get; set; }
    public List<ProtoRangeStatement> Reserved { get; } = [];
    public List<ProtoOption> Options { get; } = [];
    public List<ProtoField> Fields { get; } = [];
    public List<ProtoOneOf> OneOfs { get; } = [];
    public List<ProtoRangeStatement> Extensions { get; } = [];
    public List<ProtoExtend> Extends { get; } = [];
    public List<ProtoMessage> Messages { get; } = [];
    public List<ProtoEnum> Enums { get; } = [];

    public IEnumerable<ProtoMessage> Groups => ProtoField.GroupsOf(AllFields, Extends);

    /// <summary>Gets whether the message is an entry of a map, as compilers represent it.</summary>
    public bool IsMapEntry => Options.Any(static option => option.Name == "map_entry" && option.Value.Text == "true");

    /// <summary>Gets all fields, also those of its oneofs.</summary>
    public IEnumerable<ProtoField> AllFields => Fields.Concat(OneOfs.SelectMany(static oneOf => oneOf.Fields));
}

internal sealed class ProtoEnum(string name)
{
    public string Name => name;

    /// <summary>Gets export, local or null.</summary>
    public string? Visibility { get; set; }
    public List<ProtoRangeStatement> Reserved { get; } = [];
    public List<ProtoOption> Options { get; } = [];
    public List<ProtoConstant> Constants { get; } = [];
}

internal sealed record ProtoConstant(string Name, int Number, List<ProtoOption> Options);

internal sealed record ProtoOneOf(string Name)
{
    public List<ProtoOption> Options { get; } = [];
    public List<ProtoField> Fields { get; init; } = [];
}

/// <param name="Label">optional, required, repeated or null.</param>
/// <param name="Type">The type as it is written; <c>map&lt;string, int32&gt;</c> for a map.</param>
internal sealed record ProtoField(string? Label, string Type, string Name, int Number, List<ProtoOption> Options)
{
    public const int NumberMax = 536_870_911;

    /// <summary>Gets the fields of a group, which is a message and a field at once.</summary>
    public ProtoMessage? Group { get; init; }

    /// <summary>Gets whether a descriptor says that the field is a group, whose message it has elsewhere.</summary>
    public bool IsDelimited { get; init; }

    /// <summary>Gets the name in a descriptor, where that of a group is in lower case.</summary>
    public string WireName => Group is null ? Name : Name.ToLowerInvariant();

    public static IEnumerable<ProtoMessage> GroupsOf(IEnumerable<ProtoField> fields, List<ProtoExtend> extends) =>
        fields.Concat(extends.SelectMany(static extend => extend.Fields)).Select(static each => each.Group).OfType<ProtoMessage>();

    /// <summary>Returns the message of the entries; null if the field is no map.</summary>
    public ProtoMessage? MapEntry() =>
        ProtoTypeTable.TryGetMap(Type, out string key, out string value)
            ? new ProtoMessage($"{ProtoKnownJson.CamelCase($"_{Name}")}Entry")
            {
                Options = { ProtoOption.MapEntry },
                Fields = { new ProtoField(null, key, "key", 1, []), new ProtoField(null, value, "value", 2, []) },
            }
            : null;
}

internal sealed record ProtoExtend(string Type, List<ProtoField> Fields);

internal sealed record ProtoService(string Name)
{
    public List<ProtoOption> Options { get; } = [];
    public List<ProtoMethod> Methods { get; } = [];
}

internal sealed record ProtoMethod(string Name, string Request, bool IsRequestStream, string Response, bool IsResponseStream)
{
    public List<ProtoOption> Options { get; } = [];
}

/// <summary>Represents numbers and names that are reserved, or kept for extensions.</summary>
internal sealed record ProtoRangeStatement(List<ProtoRange> Items, List<ProtoOption> Options);

/// <param name="Name">A name; null for numbers.</param>
internal readonly record struct ProtoRange(string? Name, int First, int Last);

/// <param name="IsExtension">Whether the name stands in parentheses.</param>
internal sealed record ProtoOption(string Name, bool IsExtension, ProtoValue Value)
{
    public static readonly ProtoOption MapEntry = new("map_entry", false, new ProtoValue(ProtoValueKind.Word, "true"));

    /// <summary>Gets the entries of the value. <c>(option).tags = "A"</c> means the same as <c>(option) = { tags: ["A"] }</c>.</summary>
    public List<KeyValuePair<string, ProtoValue>> Entries => Value.Part is { } part ? [new(part.Name, part.Value)] : Value.Entries;

    /// <summary>Returns the values of the entries with a key. A list stands for its items.</summary>
    public List<ProtoValue> ValuesOf(string key) =>
        ProtoValue.Concat(Entries.Where(entry => entry.Key == key).Select(static entry => entry.Value)).Items;

    /// <summary>Returns the value of a standard option; null if it is not set.</summary>
    public static ProtoValue? Find(List<ProtoOption> options, string name) =>
        options.Find(option => !option.IsExtension && option.Name == name)?.Value;
}

internal enum ProtoValueKind
{
    Text,
    Number,
    Word,
    Map,
    List,

    /// <summary>The value of a part of the option, as in <c>(option).part = 1</c>.</summary>
    Part,
}

/// <summary>Represents the value of an option.</summary>
internal sealed record ProtoValue(ProtoValueKind Kind, string Text = "")
{
    public List<KeyValuePair<string, ProtoValue>> Entries { get; init; } = [];
    public List<ProtoValue> Items { get; init; } = [];
    public ProtoOption? Part { get; init; }

    /// <summary>Returns one list with single values and the items of lists.</summary>
    public static ProtoValue Concat(IEnumerable<ProtoValue> values) =>
        new(ProtoValueKind.List)
        {
            Items = [.. values.SelectMany(static value => value.Kind == ProtoValueKind.List ? value.Items : [value])],
        };
}
