namespace Moldau.Protocol.Generator;

/// <summary>The C# code for a type in a private field. The expressions use the variables <c>reader</c> and <c>writer</c>.</summary>
/// <param name="name">The C# type.</param>
/// <param name="read">The expression that reads a value.</param>
/// <param name="write">Returns the expression that writes a value.</param>
internal sealed class PayloadCode(string name, string read, Func<string, string> write)
{
    public string Name => name;

    public string Read => read;

    /// <summary>Returns the code of a type in a schema file. An unknown one is a payload, which the compiler then has to find.</summary>
    public static PayloadCode Of(string type) =>
        type switch
        {
            "bool" => Primitive("bool", "Bool"),
            "int8" => Primitive("sbyte", "Int8"),
            "int32" => Primitive("int", "Int32"),
            "uint32" => Primitive("uint", "UInt32"),
            "int64" => Primitive("long", "Int64"),
            "varint" => Primitive("int", "Varint"),
            "varlong" => Primitive("long", "Varlong"),
            "uuid" => Primitive("Uuid", "Uuid"),
            "string" => Compact("string", "String"),
            "string?" => Compact("string?", "NullableString"),
            "bytes" => Compact("byte[]", "Bytes"),
            "bool32" => new("bool", "reader.ReadInt32() != 0", value => $"writer.WriteInt32({value} ? 1 : 0)"),
            "raw" => new("byte[]", "reader.ReadRaw(reader.Remaining).ToArray()", value => $"writer.WriteRaw({value})"),
            "text" => Primitive("string", "Text"),
            _ when type.StartsWith("[]", StringComparison.Ordinal) => List(Of(type.Substring(2)), isCounted: "true"),
            _ when type[0] == '*' => List(Of(type.Substring(1)), isCounted: "false"),
            _ => new(type, $"global::Moldau.Protocol.Messages.{type}.Read(ref reader)", value => $"{value}.Write(writer)"),
        };

    public string Write(string value) => write(value);

    private static PayloadCode Primitive(string name, string method) =>
        new(name, $"reader.Read{method}()", value => $"writer.Write{method}({value})");

    private static PayloadCode Compact(string name, string method) =>
        new(name, $"reader.Read{method}(compact: true)", value => $"writer.Write{method}({value}, compact: true)");

    private static PayloadCode List(PayloadCode item, string isCounted) =>
        new(
            $"global::System.Collections.Generic.IReadOnlyList<{item.Name}>",
            $"reader.ReadList({isCounted}, static (ref WireReader reader) => {item.Read})",
            value => $"writer.WriteList({value}, {isCounted}, static (writer, item) => {item.Write("item")})"
        );
}
