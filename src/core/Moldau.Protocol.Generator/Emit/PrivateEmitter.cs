using Moldau.Protocol.Messages;

namespace Moldau.Protocol.Generator;

/// <summary>
/// Writes Moldau's additions to the protocol. A private field is a property that decodes and encodes one of the <c>UnknownTags</c>, so
/// that reading and writing the message are the same as without it.
/// </summary>
internal static class PrivateEmitter
{
    public static string Emit(MessageSchema definition)
    {
        var code = new CodeWriter();
        MessageEmitter.Preamble(code);
        if (definition.Type == "payload")
            Payload(code, definition);
        else if (definition.Type == "constants")
            Constants(code, definition);
        else
            Properties(code, definition);
        return code.ToString();
    }

    private static void Properties(CodeWriter code, MessageSchema message)
    {
        code.Open($"partial class {message.Name}");
        foreach (PrivateField field in message.PrivateFields)
        {
            if (field.Owner is not null)
                code.Open($"partial class {field.Owner.ClassName}");
            code.Summary($"The tag of {field.Name}.");
            code.Line($"public const int {field.Name}Tag = {field.Tag};");
            Property(code, field, $"UnknownTags, {field.Name}Tag");
            if (field.Owner is not null)
                code.Close();
        }

        code.Close();
    }

    private static void Property(CodeWriter code, PrivateField field, string place)
    {
        code.Summary(field.Comment);
        if (field.Type == "flag")
        {
            code.Open($"public bool {field.Name}");
            code.Line($"get => PrivateTags.Find({place}) is not null;");
            code.Line($"set => UnknownTags = PrivateTags.With({place}, value ? [] : null);");
            code.Close();
            return;
        }

        PayloadCode type = PayloadCode.Of(field.Type);
        string present = field.Type[0] == '*' ? "{ Count: > 0 }" : "{ }";
        code.Open($"public {type.Name}? {field.Name}");
        code.Line($"get => PrivateTags.Decode<{type.Name}?>({place}, static (ref WireReader reader) => {type.Read});");
        code.Line(
            $"set => UnknownTags = PrivateTags.With({place}, value is {present} given "
                + $"? PrivateTags.Encode(given, static (writer, whole) => {type.Write("whole")}) : null);"
        );
        code.Close();
        code.Summary($"Gets whether the tag of {field.Name} is present, even if its data is malformed.");
        code.Line($"public bool Has{field.Name}Tag => PrivateTags.Find({place}) is not null;");
    }

    private static void Payload(CodeWriter code, MessageSchema payload)
    {
        List<(string Name, PayloadCode Type)> fields = [.. payload.PrivateFields.Select(field => (field.Name, PayloadCode.Of(field.Type)))];
        code.Summary(payload.Comment!);
        foreach (PrivateField field in payload.PrivateFields)
            code.Line($"/// <param name=\"{field.Name}\">{CodeWriter.Escape(field.Comment)}</param>");
        code.Open(
            $"public readonly record struct {payload.Name}({string.Join(", ", fields.Select(each => $"{each.Type.Name} {each.Name}"))})"
        );
        code.Line(
            $"internal static {payload.Name} Read(ref WireReader reader) => new({string.Join(", ", fields.Select(each => each.Type.Read))});"
        );
        code.Open("internal void Write(WireWriter writer)");
        foreach ((string name, PayloadCode type) in fields)
            code.Line($"{type.Write(name)};");
        code.Close();
        code.Close();
    }

    private static void Constants(CodeWriter code, MessageSchema constants)
    {
        code.Summary(constants.Comment!);
        code.Open($"public static class {constants.Name}");
        foreach (PrivateField field in constants.PrivateFields)
        {
            code.Summary(field.Comment);
            code.Line($"public const {PayloadCode.Of(field.Type).Name} {field.Name} = {field.Value};");
        }

        code.Close();
    }
}
