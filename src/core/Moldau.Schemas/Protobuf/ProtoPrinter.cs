namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Writes .proto files as Confluent's registry does, which compares their text. The normal form names all types in full and sorts what has
/// no order, such as fields.
/// </summary>
internal sealed class ProtoPrinter
{
    private readonly ProtoLines lines = new();
    private readonly ProtoFile file;
    private readonly ProtoTypeTable? normal;
    private readonly bool isReduced;
    private readonly ProtoOptionPrinter options;

    private ProtoPrinter(ProtoFile file, ProtoTypeTable? normal, bool isReduced)
    {
        (this.file, this.normal, this.isReduced) = (file, normal, isReduced);
        options = new ProtoOptionPrinter(lines, normal, isReduced);
    }

    private string Package => normal?.Package ?? "";

    private bool IsEdition => file.IsEdition && !isReduced;

    /// <param name="normal">The types of the file if it shall have the normal form; null otherwise.</param>
    /// <param name="isReduced">Whether to write the <see cref="ProtoReducedForm"/>.</param>
    /// <exception cref="SchemaException">The normal form lacks a type, or the text is too long.</exception>
    public static string Print(ProtoFile file, ProtoTypeTable? normal = null, bool isReduced = false)
    {
        ProtoPrinter printer = new(file, normal, isReduced);
        printer.WriteFile();
        return printer.lines.ToString();
    }

    private void WriteFile()
    {
        // proto2 is the default.
        if (file.Syntax is { } syntax && (normal is null || syntax != "proto2"))
            lines.WriteLine($"{(IsEdition ? "edition" : "syntax")} = {options.Quote(syntax)};");
        if (file.Package is { } package)
            lines.WriteLine($"package {package};");
        ILookup<bool, string> byWeakness = file.Imports.ToLookup(import => !isReduced && file.WeakImports.Contains(import));
        WriteSection(
            [
                .. Imports("", byWeakness[false]),
                .. Imports("public ", file.PublicImports),
                .. Imports("weak ", byWeakness[true]),
                .. Imports("option ", file.OptionImports),
            ],
            indent: 0
        );
        WriteSection(options.Statements(file.Options, Package), indent: 0);
        WriteSection(Types(file.Messages, file.Enums, Package), indent: 0);
        WriteSection(Extends(file.Extends, Package), indent: 0);
        WriteSection(Each(file.Services, WriteService), indent: 0);
    }

    // A section begins with a line break: the first one of a block ends the line of its brace, others leave an empty line.
    private void WriteSection(IEnumerable<Action> parts, int indent = 1)
    {
        bool isFirst = true;
        foreach (Action write in parts)
        {
            if (isFirst)
                lines.WriteLine();
            isFirst = false;
            lines.Level += indent;
            write();
            lines.Level -= indent;
        }
    }

    private static IEnumerable<Action> Each<T>(IEnumerable<T> items, Action<T> write) => items.Select(item => (Action)(() => write(item)));

    private IEnumerable<Action> Imports(string kind, IEnumerable<string> imports) =>
        Each(normal is null ? imports : imports.Distinct().Order(StringComparer.Ordinal), import =>
            lines.WriteLine($"import {kind}{options.Quote(import)};")
        );

    private IEnumerable<Action> Types(List<ProtoMessage> messages, List<ProtoEnum> enums, string scope) =>
        Each(messages.Where(message => normal is null || !message.IsMapEntry), message => WriteMessage(message, scope))
            .Concat(Each(enums, choice => WriteEnum(choice, Enter(scope, choice.Name))));

    // Only the normal form needs names.
    private string Enter(string scope, string name) => normal is null ? "" : ProtoTypeTable.Join(scope, name);

    private void WriteMessage(ProtoMessage message, string scope)
    {
        lines.Write($"{Prefix(message.Visibility)}message {message.Name}");
        WriteBody(message, Enter(scope, message.Name));
    }

    private void WriteBody(ProtoMessage message, string scope)
    {
        lines.Write(" {");
        WriteSection(Ranges("reserved", message.Reserved, scope, ProtoField.NumberMax));
        WriteSection(options.Statements(message.Options, scope));
        WriteSection(Fields(message.Fields, scope, areGroups: false));
        IEnumerable<ProtoOneOf> oneOfs = normal is null
            ? message.OneOfs
            : message
                .OneOfs.Where(static oneOf => oneOf.Fields.Count > 0)
                .OrderBy(static oneOf => oneOf.Fields.Min(static field => field.Number));
        WriteSection(Each(oneOfs, oneOf => WriteOneOf(oneOf, scope)));
        WriteSection(Fields(message.Fields, scope, areGroups: true));
        WriteSection(Ranges("extensions", message.Extensions, scope, ProtoField.NumberMax));
        WriteSection(Extends(message.Extends, scope));
        WriteSection(Types(message.Messages, message.Enums, scope));
        lines.WriteLine("}");
    }

    private void WriteEnum(ProtoEnum choice, string scope)
    {
        lines.Write($"{Prefix(choice.Visibility)}enum {choice.Name} {{");
        // The first number is the default, so that its place has a meaning.
        IEnumerable<ProtoConstant> constants = normal is null
            ? choice.Constants
            : choice
                .Constants.OrderBy(constant => isReduced || constant.Number != choice.Constants[0].Number)
                .ThenBy(static constant => constant.Number)
                .ThenBy(static constant => constant.Name, StringComparer.Ordinal);
        WriteSection(
            Ranges("reserved", choice.Reserved, scope, isReduced ? ProtoField.NumberMax : int.MaxValue)
                .Concat(options.Statements(choice.Options, scope))
                .Concat(Each(constants, constant => WriteStatement($"{constant.Name} = {constant.Number}", constant.Options, scope)))
        );
        lines.WriteLine("}");
    }

    private void WriteOneOf(ProtoOneOf oneOf, string scope)
    {
        lines.Write($"oneof {oneOf.Name} {{");
        WriteSection(options.Statements(oneOf.Options, scope));
        WriteSection(Fields(oneOf.Fields, scope, areGroups: false));
        WriteSection(Fields(oneOf.Fields, scope, areGroups: true));
        lines.WriteLine("}");
    }

    private IEnumerable<Action> Fields(List<ProtoField> fields, string scope, bool areGroups) =>
        Each(SortFields(fields.Where(field => field.Group is not null == areGroups)), field => WriteField(field, scope));

    private void WriteField(ProtoField field, string scope)
    {
        string type = normal is null || field.Group is not null ? field.Type : ResolveFieldType(field.Type, scope);
        string? label = normal is not null && ProtoTypeTable.TryGetMap(type, out _, out _) ? null : field.Label;
        string head = $"{Prefix(label)}{type} {field.Name} = {field.Number}";
        // These two stand at the end.
        List<ProtoOption> ordered =
        [
            .. field.Options.OrderBy(static option => option is { IsExtension: false, Name: "default" or "json_name" }),
        ];
        if (field.Group is not { } group)
        {
            WriteStatement(head, ordered, scope);
            return;
        }

        lines.Write(head);
        options.WriteList(isReduced ? [] : ordered, scope);
        WriteBody(isReduced ? ProtoReducedForm.ReduceGroup(group) : group, Enter(scope, field.Name));
    }

    private void WriteStatement(string head, List<ProtoOption> list, string scope)
    {
        lines.Write(head);
        options.WriteList(list, scope);
        lines.WriteLine(";");
    }

    private static string Prefix(string? word) => word is null ? "" : word + " ";

    private string ResolveFieldType(string type, string scope)
    {
        if (ProtoTypeTable.IsScalar(type))
            return type;
        if (!ProtoTypeTable.TryGetMap(type, out string key, out string value))
        {
            ProtoType found = Resolve(type, scope);
            if (found.MapType is null)
                return "." + found.FullName;
            ProtoTypeTable.TryGetMap(found.MapType, out key, out value);
            scope = found.FullName;
        }

        return $"map<{key}, {(ProtoTypeTable.IsScalar(value) ? value : "." + Resolve(value, scope).FullName)}>";
    }

    private string ResolveMessage(string type, string scope) => normal is null ? type : "." + Resolve(type, scope).FullName;

    private ProtoType Resolve(string type, string scope) => normal!.Find(type, scope) ?? throw normal.NotDefined(type, scope);

    private IEnumerable<ProtoField> SortFields(IEnumerable<ProtoField> fields) =>
        normal is null ? fields : fields.OrderBy(static field => field.Number);

    private IEnumerable<Action> Extends(List<ProtoExtend> extends, string scope)
    {
        IEnumerable<ProtoExtend> ordered = normal is null
            ? extends
            : extends
                .Where(static extend => extend.Fields.Count > 0)
                .GroupBy(extend => ResolveMessage(extend.Type, scope))
                .Select(static group => new ProtoExtend(group.Key, [.. group.SelectMany(static extend => extend.Fields)]));
        return Each(ordered, extend => WriteExtend(extend, scope));
    }

    private void WriteExtend(ProtoExtend extend, string scope)
    {
        lines.Write($"extend {extend.Type} {{");
        WriteSection(Each(SortFields(extend.Fields), field => WriteField(field, scope)));
        lines.WriteLine("}");
    }

    private void WriteService(ProtoService service)
    {
        lines.Write($"service {service.Name} {{");
        WriteSection(options.Statements(service.Options, Package));
        WriteSection(Each(service.Methods, WriteMethod));
        lines.WriteLine("}");
    }

    private void WriteMethod(ProtoMethod method)
    {
        string request = (method.IsRequestStream ? "stream " : "") + ResolveMessage(method.Request, Package);
        string response = (method.IsResponseStream ? "stream " : "") + ResolveMessage(method.Response, Package);
        lines.Write($"rpc {method.Name} ({request}) returns ({response}){(method.Options.Count > 0 ? " {" : "")}");
        WriteSection(options.Statements(method.Options, Package));
        lines.WriteLine(method.Options.Count > 0 ? "};" : ";");
    }

    private IEnumerable<Action> Ranges(string keyword, List<ProtoRangeStatement> ranges, string scope, int max)
    {
        IEnumerable<ProtoRangeStatement> ordered = normal is null
            ? ranges
            : ranges
                .SelectMany(static range => range.Items.Select(item => new ProtoRangeStatement([item], range.Options)))
                .OrderBy(static range => range.Items[0].Name is null ? range.Items[0].First : int.MaxValue)
                .ThenBy(static range => range.Items[0].Name, StringComparer.Ordinal);
        return Each(ordered, range =>
            WriteStatement($"{keyword} {string.Join(", ", range.Items.Select(item => PrintRange(item, max)))}", range.Options, scope)
        );
    }

    private string PrintRange(ProtoRange range, int max) =>
        range.Name is { } name ? (IsEdition && ProtoTokenizer.IsName(name) ? name : options.Quote(name))
        : range.First == range.Last ? $"{range.First}"
        : $"{range.First} to {(range.Last >= max ? "max" : range.Last)}";
}
