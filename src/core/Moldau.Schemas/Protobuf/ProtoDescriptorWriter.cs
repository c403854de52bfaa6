using System.Globalization;
using Moldau.Encodings;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Writes a file descriptor, for clients that cannot parse .proto files. The numbers are those of
/// <c>google/protobuf/descriptor.proto</c>.
/// </summary>
internal sealed class ProtoDescriptorWriter(ProtoFile file, ProtoTypeTable types)
{
    private const int GroupType = 10,
        MessageType = 11,
        EnumType = 14;

    private readonly ProtoOptionWriter options = new(types);
    private readonly SchemaBudget names = SchemaBudget.ForNames();

    /// <exception cref="SchemaException">The descriptor is too large.</exception>
    public byte[] Write()
    {
        string scope = types.Package;
        // A schema has no file name. This is the one that Confluent's registry gives it.
        ProtoOutput output = new ProtoOutput().AddText(1, "default").AddText(2, file.Package);
        foreach (string import in file.Imports.Concat(file.PublicImports))
            output.AddText(3, import);
        foreach (ProtoMessage message in file.Messages.Concat(file.Groups))
            output.AddPart(4, WriteMessage(message, scope));
        foreach (ProtoEnum choice in file.Enums)
            output.AddPart(5, WriteEnum(choice, scope));
        foreach (ProtoService service in file.Services)
            output.AddPart(6, WriteService(service, scope));
        AddExtensions(output, 7, file.Extends, scope);
        output.AddPart(8, options.Write(file.Options, "File", scope));
        for (int i = 0; i < file.PublicImports.Count; i++)
            output.AddNumber(10, file.Imports.Count + i);
        for (int i = 0; i < file.Imports.Count; i++)
            output.AddNumber(11, file.WeakImports.Contains(file.Imports[i]) ? i : null);
        if (file.IsEdition)
            output.AddText(12, "editions").AddNumber(14, ProtoKnownFiles.FindStandard("Edition").FindConstant($"EDITION_{file.Syntax}"));
        else if (!file.IsProto2)
            output.AddText(12, file.Syntax);
        foreach (string import in file.OptionImports)
            output.AddText(15, import);
        return [.. output.Bytes];
    }

    private ProtoOutput WriteMessage(ProtoMessage message, string around)
    {
        string scope = ProtoTypeTable.Join(around, message.Name);
        ProtoOutput output = new ProtoOutput().AddText(1, message.Name);
        List<ProtoOneOf> oneOfs = [.. message.OneOfs];
        foreach (ProtoField field in message.Fields)
        {
            // Such a field has a oneof of its own, after the declared ones.
            int? oneOf = IsProto3Optional(field) ? oneOfs.Count : null;
            if (oneOf is not null)
                oneOfs.Add(new ProtoOneOf(field.Name.StartsWith('_') ? $"X{field.Name}" : $"_{field.Name}"));
            output.AddPart(2, WriteField(field, scope).AddNumber(9, oneOf));
        }

        for (int i = 0; i < message.OneOfs.Count; i++)
        {
            foreach (ProtoField field in message.OneOfs[i].Fields)
                output.AddPart(2, WriteField(field, scope).AddNumber(9, i));
        }

        IEnumerable<ProtoMessage> entries = message.Fields.Select(static field => field.MapEntry()).OfType<ProtoMessage>();
        // Records name their message by its position, so that the declared ones come first.
        foreach (ProtoMessage nested in message.Messages.Concat(entries).Concat(message.Groups))
            output.AddPart(3, WriteMessage(nested, scope));
        foreach (ProtoEnum choice in message.Enums)
            output.AddPart(4, WriteEnum(choice, scope));
        AddRanges(output, 5, message.Extensions, scope, isExclusive: true);
        AddExtensions(output, 6, message.Extends, scope);
        output.AddPart(7, options.Write(message.Options, "Message", scope));
        foreach (ProtoOneOf oneOf in oneOfs)
            output.AddPart(8, new ProtoOutput().AddText(1, oneOf.Name).AddPart(2, options.Write(oneOf.Options, "Oneof", scope)));
        AddRanges(output, 9, message.Reserved, scope, isExclusive: true);
        return output.AddNumber(11, NumberOf(message.Visibility));
    }

    private bool IsProto3Optional(ProtoField field) => file.Syntax == "proto3" && field.Label == "optional";

    private ProtoOutput WriteField(ProtoField field, string scope)
    {
        ProtoMember member = new(types, field, scope);
        ProtoOutput output = new ProtoOutput()
            .AddText(1, field.WireName)
            .AddNumber(3, field.Number)
            .AddNumber(
                4,
                member.IsRepeated ? 3
                    : field.Label == "required" ? 2
                    : 1
            );
        if (member.Type is { } type)
            output
                .AddNumber(
                    5,
                    type.Enum is not null ? EnumType
                        : field.Group is null ? MessageType
                        : GroupType
                )
                .AddText(6, NameOf(type));
        else if (ProtoTypeTable.IsScalar(field.Type))
            output.AddNumber(5, Array.IndexOf(ProtoDescriptorReader.Types, field.Type));
        else
            output.AddText(6, field.Type);
        return output
            .AddText(7, ProtoOption.Find(field.Options, "default") is { } standIn ? DefaultOf(field.Type, standIn.Text) : null)
            .AddPart(8, options.Write(field.Options, "Field", scope))
            .AddText(10, ProtoOption.Find(field.Options, "json_name")?.Text)
            .AddNumber(17, IsProto3Optional(field) ? 1 : null);
    }

    private static string DefaultOf(string type, string text) =>
        type switch
        {
            "string" => text,
            "bytes" => ProtoStrings.EscapeBytes(ProtoStrings.ToBytes(text)),
            _ => ProtoTokenizer.ParseInteger(text)?.ToString(CultureInfo.InvariantCulture) ?? text,
        };

    private void AddExtensions(ProtoOutput output, int number, List<ProtoExtend> extends, string scope)
    {
        foreach (ProtoExtend extend in extends)
        {
            foreach (ProtoField field in extend.Fields)
                output.AddPart(number, WriteField(field, scope).AddText(2, NameOf(extend.Type, scope)));
        }
    }

    private ProtoOutput WriteEnum(ProtoEnum choice, string scope)
    {
        ProtoOutput output = new ProtoOutput().AddText(1, choice.Name);
        foreach (ProtoConstant constant in choice.Constants)
        {
            ProtoOutput? written = options.Write(constant.Options, "EnumValue", scope);
            output.AddPart(2, new ProtoOutput().AddText(1, constant.Name).AddNumber(2, constant.Number).AddPart(3, written));
        }

        output.AddPart(3, options.Write(choice.Options, "Enum", scope));
        AddRanges(output, 4, choice.Reserved, scope, isExclusive: false);
        return output.AddNumber(6, NumberOf(choice.Visibility));
    }

    private ProtoOutput WriteService(ProtoService service, string scope)
    {
        ProtoOutput output = new ProtoOutput().AddText(1, service.Name);
        foreach (ProtoMethod method in service.Methods)
        {
            ProtoOutput written = new ProtoOutput()
                .AddText(1, method.Name)
                .AddText(2, NameOf(method.Request, scope))
                .AddText(3, NameOf(method.Response, scope))
                .AddPart(4, options.Write(method.Options, "Method", scope))
                .AddNumber(5, method.IsRequestStream ? 1 : null)
                .AddNumber(6, method.IsResponseStream ? 1 : null);
            output.AddPart(2, written);
        }

        return output.AddPart(3, options.Write(service.Options, "Service", scope));
    }

    // Reserved names have the number after that of reserved ranges.
    private void AddRanges(ProtoOutput output, int number, List<ProtoRangeStatement> statements, string scope, bool isExclusive)
    {
        foreach (ProtoRangeStatement statement in statements)
        {
            foreach (ProtoRange range in statement.Items)
            {
                ProtoOutput numbers = new ProtoOutput().AddNumber(1, range.First).AddNumber(2, range.Last + (isExclusive ? 1L : 0L));
                _ = range.Name is null
                    ? output.AddPart(number, numbers.AddPart(3, options.Write(statement.Options, "ExtensionRange", scope)))
                    : output.AddText(number + 1, range.Name);
            }
        }
    }

    private string NameOf(string type, string scope) => types.Find(type, scope) is { } found ? NameOf(found) : type;

    private string NameOf(ProtoType type)
    {
        names.Spend(type.FullName.Length);
        return $".{type.FullName}";
    }

    private static int? NumberOf(string? visibility) =>
        visibility is null ? null : Array.IndexOf(ProtoDescriptorReader.Visibilities, visibility);
}
