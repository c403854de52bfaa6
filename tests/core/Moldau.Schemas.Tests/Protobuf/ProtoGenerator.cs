using System.Text;

namespace Moldau.Schemas.Tests.Protobuf;

/// <summary>Writes a valid .proto file from a seed, in proto2, proto3 or an edition. It imports <c>options.proto</c>.</summary>
internal sealed class ProtoGenerator(int seed)
{
    private readonly Random random = new(seed);
    private readonly string syntax = ((string[])["proto2", "proto3", "2023", "proto2", "2024"])[seed % 5];
    private int names;

    private bool IsProto2 => syntax == "proto2";

    private bool IsEdition => syntax[0] == '2';

    private string Optional => IsProto2 ? "optional " : "";

    public string File() =>
        $$"""
            {{(IsEdition ? "edition" : "syntax")}} = "{{syntax}}";
            package {{Spread($"gen.p{seed}")}};
            import {{Pick("", "public ", syntax == "2024" ? "" : "weak ")}}"google/protobuf/" 'timestamp.proto';
            import "options.proto"; import "google/protobuf/descriptor.proto";
            {{Statements(
                "file",
                "optimize_for = CODE_SIZE",
                "php_metadata_namespace = 'A\\\\B'",
                IsEdition ? "features.json_format = LEGACY_BEST_EFFORT" : "java_multiple_files = true"
            )}}
            message Base { {{(
                syntax == "proto3" ? "" : $"extensions 10, 20 to 30, 1000 to max {List("range", "verification = UNVERIFIED")};"
            )}} }
            enum Color { RED = 0; GREEN = 1; }
            {{(
                syntax == "proto3"
                    ? ""
                    : $"extend {Spread($".gen.p{seed}.Base")} {{ {Field(10, Optional, 1)} {Field(1000, "repeated ", 1)} }}"
            )}}
            extend google.protobuf.FieldOptions { {{(IsEdition ? "" : "optional ")}}Color own = {{60_000 + seed}}; }
            {{Some(3, () => Message(0))}}
            {{Some(2, Enum)}}
            {{Some(2, () => $"service {Name("S")} {{ {Statements("service", "deprecated = true")} {Some(3, Method)} }}")}}
            """;

    private string Message(int depth) =>
        $"{(syntax == "2024" && depth == 0 ? Pick("", "local ", "export ") : "")}message {Name("M")} {Body(depth)}";

    private string Body(int depth)
    {
        StringBuilder body = new(Statements("message", "deprecated = true"));
        foreach (
            int number in Enumerable.Range(1, random.Next(depth < 3 ? 7 : 1)).OrderBy(_ => random.Next()).Select(static each => each * 2)
        )
        {
            body.AppendLine(
                random.Next(9) switch
                {
                    0 => Message(depth + 1),
                    1 => Enum(),
                    2 =>
                        $"map<{Pick("string", "sint64", "bool")}, {Pick("bytes", "Color", Spread($"p{seed}.Base"))}> {Name("a_map")} = {number}{List("field")};",
                    3 => $"oneof {Name("o")} {{ {Statements("oneof")} {Field(number + 1, "", depth)} {Field(number, "", depth)} }}",
                    4 => $"reserved {number} to {number + 1}, {100 + number}; reserved {Reserved()};",
                    _ => Field(
                        number,
                        Pick(
                            "repeated ",
                            Optional,
                            IsProto2 ? "required "
                                : IsEdition ? ""
                                : "optional "
                        ),
                        depth
                    ),
                }
            );
        }

        return $"{{ {body} }}";
    }

    private string Field(int number, string label, int depth)
    {
        string digits = Pick($"{number}", $"0x{number:X}", "0" + Convert.ToString(number, 8));
        if (IsProto2 && random.Next(4) == 0)
            return $"{label}group {Name("Group")} = {digits}{List("field", "deprecated = true")} {Body(depth + 1)}";
        (string type, string standIn) = Pick(
            ("int32", "-0x10"),
            ("uint64", "18446744073709551615"),
            ("double", "-inf"),
            ("float", "1.5"),
            ("bool", "true"),
            ("string", "\"ü\\n'\\\"\\303\\251\\0\" '😀'"),
            ("bytes", "'\\xff\\0\\\\a\\303\\251\"'"),
            ("Color", "GREEN"),
            (Spread("google.protobuf.Timestamp"), ""),
            (Spread($".gen.p{seed}.Base"), "")
        );
        string[] standard =
        [
            "deprecated = true",
            "(opt.levels) = HIGH, (opt.levels) = BELOW",
            "(own) = GREEN",
            "targets = TARGET_TYPE_FILE, targets = TARGET_TYPE_ENUM",
            standIn.Length > 0 && label != "repeated " && syntax != "proto3" ? $"default = {standIn}" : "debug_redact = true",
            number is 10 or 1000 ? "retention = RETENTION_SOURCE" : $"json_name = \"{Name("J ")}\"",
            IsEdition && standIn.Length == 0 ? "features.message_encoding = DELIMITED" : "lazy = false",
        ];
        return $"{label}{type} {Name("a_field")} = {digits}{List("field", standard)};";
    }

    private string Enum() =>
        $"enum {Name("E")} {{ {Statements("enum", "deprecated = false")} {Name("V")} = 0; {Name("V")} = -3{List("value", "deprecated = true")}; "
        + $"reserved -9 to -7, {Pick("5 to max", "5 to 600000000")}; reserved {Reserved()}; }}";

    private string Method() =>
        $"rpc {Name("R")} ({Pick("", "stream ")}{Spread($".gen.p{seed}.Base")}) returns ({Pick("", "stream ")}Base) {{ {Statements("method", "idempotency_level = IDEMPOTENT")} }}";

    private string Reserved() => IsEdition ? Name("old") : $"\"{Name("old")}\"";

    private string Statements(string kind, params string[] standard) =>
        string.Concat(Options(kind, standard).Select(static option => $"option {option};\n"));

    private string List(string kind, params string[] standard) =>
        Options(kind, standard) is [_, ..] options ? $" [{string.Join(", ", options)}]" : "";

    private string[] Options(string kind, string[] standard)
    {
        string one = $"({Spread($"opt.{kind}")})";
        string[] custom = random.Next(8) switch
        {
            0 => [$"{one} = {Rule()}"],
            1 => [$"(opt.{kind}s) = {Rule()}", $"(.opt.{kind}s) = {Rule()}"],
            2 =>
            [
                $"{one}.checks = {{ id: 'b' }}",
                $"{one} . checks = {{ id: 'a' }}",
                $"{one}.main.id = 'x'",
                $"{one}.main\n.data = '\\377'",
            ],
            3 => [$"{one}.(opt.more) = {{ id: 'b' }}", $"{one}.(opt.more) = {{ id: 'a' }}", $"{one}.numbers = 2", $"{one}.numbers = -1"],
            _ => [],
        };
        return [.. custom, .. standard.Where(_ => random.Next(4) == 0)];
    }

    private string Rule()
    {
        string[] entries =
        [
            "checks { id: 'b' } checks < id: 'a' data: '\\x80\\0' >",
            "main: {}",
            "numbers: [3, -1, 0x7]",
            "weights [{ key: 'z' value: 1 }, { key: 'a' value: 2 }]",
            "level: BELOW",
            "any { [type.googleapis.com/opt.Check] { id: '\\ud83d\\ude00' } }",
            "Part { size: 4294967295 }",
            $"ratio: {Pick("0.1", "nan", "3")}",
            $"real: {Pick("1e+300", ".5e-3", "-inf")}",
            "big: 18446744073709551615",
            "signed: -9223372036854775808",
            "flag: true",
            "[opt.more] { id: 'm' }",
        ];
        return $"{{ {string.Join(Pick(" ", ", ", ";\n"), entries.Where(_ => random.Next(3) == 0).OrderBy(_ => random.Next()))} }}";
    }

    private string Spread(string name) => name.Replace(".", Pick(".", ".", ".\n  ", "\n  .", " /*/ . */ . // .\n"));

    private string Some(int max, Func<string> write) => string.Join('\n', Enumerable.Range(0, random.Next(max + 1)).Select(_ => write()));

    private string Name(string start) => $"{start}{names++}";

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
