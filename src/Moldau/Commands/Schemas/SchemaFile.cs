using System.CommandLine;
using Moldau.Client.Schemas.Registry;
using Moldau.Declarative;
using Moldau.Encodings;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Schemas;

namespace Moldau.Commands.Schemas;

/// <summary>Reads schemas from files.</summary>
internal static class SchemaFile
{
    public static readonly Option<string?> Type = CreateType();
    public static readonly Option<string[]> References = new("--reference")
    {
        Description =
            "A registered schema that the file uses, under the name that it has there: a type in Avro, a URI in JSON Schema, an import in Protobuf; repeatable.",
        HelpName = "NAME=SUBJECT:VERSION",
    };

    /// <summary>Reads a schema with the references of the command line.</summary>
    /// <exception cref="UsageException">The file does not exist or is no Unicode, its language is unknown, or a reference is malformed.</exception>
    public static SchemaDocument Read(ParseResult parsed, string path)
    {
        SchemaType type = (parsed.GetValue(Type) ?? Path.GetExtension(path).ToLowerInvariant()) switch
        {
            "avro" or ".avsc" => SchemaType.Avro,
            "json" or ".json" => SchemaType.Json,
            "protobuf" or ".proto" => SchemaType.Protobuf,
            _ => throw new UsageException($"{path}: add --type avro, json or protobuf"),
        };
        return new SchemaDocument(
            type,
            ReadText(path),
            [.. parsed.GetValue(References)!.Select(static text => SchemaText.ParseReference(References.Name, text))]
        );
    }

    /// <summary>Reads the text of a schema in any encoding of Unicode.</summary>
    /// <exception cref="UsageException">The file does not exist or is no Unicode.</exception>
    public static string ReadText(string path)
    {
        if (Directory.Exists(path))
            throw new UsageException($"{path}: a folder, and no file");
        try
        {
            return TextOf(path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or ArgumentException)
        {
            throw new UsageException($"{path}: no such file");
        }
    }

    private static string TextOf(string path)
    {
        string text = File.ReadAllText(path);
        return UnicodeText.FindProblem(text) is { } problem ? throw new UsageException($"{path}, {problem}") : text;
    }

    private static Option<string?> CreateType()
    {
        var option = new Option<string?>("--type")
        {
            Description = "The language: avro, json or protobuf. Default: by the extension .avsc, .json or .proto.",
            HelpName = "TYPE",
        };
        option.AcceptOnlyFromAmong("avro", "json", "protobuf");
        return option;
    }
}
