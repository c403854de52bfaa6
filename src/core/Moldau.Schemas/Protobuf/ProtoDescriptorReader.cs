using Parts = System.Collections.Generic.Dictionary<int, System.Collections.Generic.List<Moldau.Schemas.Protobuf.ProtoPart>>;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Reads a file descriptor, the binary form in which some clients register schemas. The numbers are those of
/// <c>google/protobuf/descriptor.proto</c>. Maps and groups stay nested messages (see <see cref="ProtoDescriptorSyntax"/>), and options
/// wait for <see cref="ReadOptions"/>: the types of custom ones are known only when the file and its imports have been read.
/// </summary>
internal sealed class ProtoDescriptorReader
{
    public static readonly string[] Types =
    [
        "",
        "double",
        "float",
        "int64",
        "uint64",
        "int32",
        "fixed64",
        "fixed32",
        "bool",
        "string",
        "group",
        "message",
        "bytes",
        "uint32",
        "enum",
        "sfixed32",
        "sfixed64",
        "sint32",
        "sint64",
    ];

    public static readonly string?[] Visibilities = [null, "local", "export"];

    private readonly List<(List<ProtoOption> Target, string Kind, string Scope, ProtoPart Data)> unread = [];
    private readonly SchemaBudget names = SchemaBudget.ForNames();

    /// <exception cref="SchemaDataException">The bytes are no descriptor.</exception>
    /// <exception cref="SchemaException">The descriptor exceeds a limit.</exception>
    public ProtoDescriptorReader(byte[] data)
    {
        Parts parts = ProtoPart.ReadAll(data);
        File.Package = TextOf(parts, 2);
        File.Syntax = TextOf(parts, 12) == "editions" ? EditionOf(NumberOf(parts, 14)) : TextOf(parts, 12);
        string scope = File.Package ?? "";
        ReadImports(parts);
        File.Messages.AddRange(MessagesOf(parts, 4).Select(message => ReadMessage(message, scope, 1)));
        File.Enums.AddRange(MessagesOf(parts, 5).Select(choice => ReadEnum(choice, scope)));
        File.Services.AddRange(MessagesOf(parts, 6).Select(service => ReadService(service, scope)));
        File.Extends.AddRange(ReadExtends(MessagesOf(parts, 7), scope));
        Defer(File.Options, "File", scope, parts, 8);
    }

    public ProtoFile File { get; } = new();

    /// <summary>Adds the options to <see cref="File"/>.</summary>
    /// <exception cref="SchemaException">An option is damaged.</exception>
    public void ReadOptions(ProtoTypeTable types)
    {
        ProtoOptionReader reader = new(types);
        foreach ((List<ProtoOption> target, string kind, string scope, ProtoPart data) in unread)
            target.InsertRange(0, reader.Read(kind, scope, data));
    }

    private static string EditionOf(int? number) =>
        ProtoKnownFiles.FindStandard("Edition").FindConstant(number ?? 0)?["EDITION_".Length..] is { } name && name.All(char.IsAsciiDigit)
            ? name
            : throw new SchemaException($"the descriptor has the edition {number}, which is unknown");

    private void ReadImports(Parts parts)
    {
        string[] imports = [.. TextsOf(parts, 3)];
        HashSet<string> ImportsAt(int number) =>
            [
                .. parts
                    .GetValueOrDefault(number, [])
                    .SelectMany(static part => part.Unpack("int32", isText: false))
                    .Where(index => index.Number < (ulong)imports.Length)
                    .Select(index => imports[index.Number]),
            ];
        HashSet<string> shared = ImportsAt(10);
        File.Imports.AddRange(imports.Where(import => !shared.Contains(import)));
        File.PublicImports.AddRange(shared);
        File.WeakImports.UnionWith(ImportsAt(11));
        File.OptionImports.AddRange(TextsOf(parts, 15));
    }

    private ProtoMessage ReadMessage(Parts parts, string around, int depth)
    {
        // The entry of a map is one level below its field.
        if (depth > SchemaLimits.ProtoDepthMax + 1)
            throw new SchemaException($"messages are nested more than {SchemaLimits.ProtoDepthMax} levels deep");
        ProtoMessage message = new(NameOf(parts)) { Visibility = Visibilities.ElementAtOrDefault(NumberOf(parts, 11) ?? 0) };
        string scope = SchemaLimits.CheckName(ProtoTypeTable.Join(around, message.Name));
        names.Spend(scope.Length);
        ReadFields(message, parts, scope);
        message.Messages.AddRange(MessagesOf(parts, 3).Select(nested => ReadMessage(nested, scope, depth + 1)));
        message.Enums.AddRange(MessagesOf(parts, 4).Select(choice => ReadEnum(choice, scope)));
        message.Extensions.AddRange(MessagesOf(parts, 5).Select(range => ReadRange(range, scope, isExclusive: true)));
        message.Extends.AddRange(ReadExtends(MessagesOf(parts, 6), scope));
        message.Reserved.AddRange(ReadReserved(parts, 9, isExclusive: true));
        // The table of types needs this option.
        if (MessagesOf(parts, 7).Any(static options => NumberOf(options, 7) > 0))
            message.Options.Add(ProtoOption.MapEntry);
        Defer(message.Options, "Message", scope, parts, 7);
        return message;
    }

    private void ReadFields(ProtoMessage message, Parts parts, string scope)
    {
        foreach (Parts declared in MessagesOf(parts, 8))
        {
            message.OneOfs.Add(new ProtoOneOf(NameOf(declared)));
            Defer(message.OneOfs[^1].Options, "Oneof", scope, declared, 2);
        }

        foreach (Parts field in MessagesOf(parts, 2))
        {
            // An optional field of proto3 has a oneof of its own, which the text does not show.
            ProtoOneOf? oneOf = NumberOf(field, 17) > 0 ? null : message.OneOfs.ElementAtOrDefault(NumberOf(field, 9) ?? -1);
            (oneOf?.Fields ?? message.Fields).Add(ReadField(field, scope, isInOneOf: oneOf is not null));
        }

        message.OneOfs.RemoveAll(static oneOf => oneOf.Fields.Count == 0);
    }

    private ProtoField ReadField(Parts parts, string scope, bool isInOneOf)
    {
        string kind = Types.ElementAtOrDefault(NumberOf(parts, 5) ?? 0) ?? "";
        string type = TextOf(parts, 6) is { Length: > 0 } named ? named : kind;
        string? label = NumberOf(parts, 4) switch
        {
            2 => "required",
            3 => "repeated",
            _ => NumberOf(parts, 17) > 0 || (File.IsProto2 && !isInOneOf) ? "optional" : null,
        };
        ProtoField field = new(label, type, NameOf(parts), NumberOf(parts, 3) ?? 0, []) { IsDelimited = kind == "group" };
        if (TextOf(parts, 7) is { } standIn)
            field.Options.Add(
                new ProtoOption(
                    "default",
                    false,
                    new ProtoValue(type is "string" or "bytes" ? ProtoValueKind.Text : ProtoValueKind.Word, standIn)
                )
            );
        // Some compilers write the usual name, too.
        if (TextOf(parts, 10) is { } json && json != ProtoKnownJson.CamelCase(field.Name))
            field.Options.Add(new ProtoOption("json_name", false, new ProtoValue(ProtoValueKind.Text, json)));
        Defer(field.Options, "Field", scope, parts, 8);
        return field;
    }

    private IEnumerable<ProtoExtend> ReadExtends(IEnumerable<Parts> fields, string scope) =>
        fields
            .GroupBy(static field => TextOf(field, 2) ?? "", field => ReadField(field, scope, isInOneOf: false))
            .Select(static same => new ProtoExtend(same.Key, [.. same]));

    private ProtoEnum ReadEnum(Parts parts, string scope)
    {
        ProtoEnum choice = new(NameOf(parts)) { Visibility = Visibilities.ElementAtOrDefault(NumberOf(parts, 6) ?? 0) };
        foreach (Parts constant in MessagesOf(parts, 2))
        {
            choice.Constants.Add(new ProtoConstant(NameOf(constant), NumberOf(constant, 2) ?? 0, []));
            Defer(choice.Constants[^1].Options, "EnumValue", scope, constant, 3);
        }

        choice.Reserved.AddRange(ReadReserved(parts, 4, isExclusive: false));
        Defer(choice.Options, "Enum", scope, parts, 3);
        return choice;
    }

    private ProtoService ReadService(Parts parts, string scope)
    {
        ProtoService service = new(NameOf(parts));
        foreach (Parts method in MessagesOf(parts, 2))
        {
            service.Methods.Add(
                new ProtoMethod(
                    NameOf(method),
                    TextOf(method, 2) ?? "",
                    NumberOf(method, 5) > 0,
                    TextOf(method, 3) ?? "",
                    NumberOf(method, 6) > 0
                )
            );
            Defer(service.Methods[^1].Options, "Method", scope, method, 4);
        }

        Defer(service.Options, "Service", scope, parts, 3);
        return service;
    }

    // Reserved names have the number after that of reserved ranges.
    private IEnumerable<ProtoRangeStatement> ReadReserved(Parts parts, int number, bool isExclusive) =>
        MessagesOf(parts, number)
            .Select(range => ReadRange(range, "", isExclusive))
            .Concat(TextsOf(parts, number + 1).Select(static name => new ProtoRangeStatement([new ProtoRange(name, 0, 0)], [])));

    private ProtoRangeStatement ReadRange(Parts parts, string scope, bool isExclusive)
    {
        ProtoRangeStatement range = new(
            [new ProtoRange(null, NumberOf(parts, 1) ?? 0, (NumberOf(parts, 2) ?? 0) - (isExclusive ? 1 : 0))],
            []
        );
        Defer(range.Options, "ExtensionRange", scope, parts, 3);
        return range;
    }

    private void Defer(List<ProtoOption> target, string kind, string scope, Parts parts, int number)
    {
        if (parts.TryGetValue(number, out List<ProtoPart>? options))
            unread.Add((target, kind, scope, ProtoPart.Merge(options)));
    }

    private static string NameOf(Parts parts) =>
        TextOf(parts, 1) is { } name && ProtoTokenizer.IsName(name) ? name : throw new SchemaDataException("a name is missing or invalid");

    private static string? TextOf(Parts parts, int number) => TextsOf(parts, number).LastOrDefault();

    private static IEnumerable<string> TextsOf(Parts parts, int number) =>
        parts.TryGetValue(number, out List<ProtoPart>? values) ? values.Select(static part => ProtoStrings.FromBytes(part.Bytes)) : [];

    private static int? NumberOf(Parts parts, int number) =>
        parts.TryGetValue(number, out List<ProtoPart>? values) ? (int)values[^1].Number : null;

    private static IEnumerable<Parts> MessagesOf(Parts parts, int number) =>
        parts.TryGetValue(number, out List<ProtoPart>? values) ? values.Select(static part => ProtoPart.ReadAll(part.Bytes)) : [];
}
