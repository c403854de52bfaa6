using System.Collections.Concurrent;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Provides the files that schemas import without a reference, as in Confluent's registry. Each is parsed when it is first needed.
/// </summary>
internal static class ProtoKnownFiles
{
    private const string Descriptor = "google/protobuf/descriptor.proto";

    private static readonly ConcurrentDictionary<string, ProtoFile> Files = new();
    private static ProtoTypeTable? standard;

    /// <summary>Returns a file; null if it is none of them.</summary>
    public static ProtoFile? Find(string name)
    {
        if (Files.TryGetValue(name, out ProtoFile? file))
            return file;
        int slash = name.LastIndexOf('/');
        string folder = name[..Math.Max(0, slash)];
        string? text = folder switch
        {
            "google/protobuf" => GoogleProtobufFiles.Find(name[(slash + 1)..]),
            "google/type" => GoogleTypeFiles.Find(name[(slash + 1)..]),
            _ => FindConfluent(name),
        };
        string syntax = name == Descriptor ? "proto2" : "proto3";
        return text is null
            ? null
            : Files.GetOrAdd(name, ProtoParser.Parse($"syntax = \"{syntax}\"; package {folder.Replace('/', '.')}; {text}"));
    }

    /// <summary>Returns a type of <c>descriptor.proto</c>, such as <c>FieldOptions</c>, which files use without importing it.</summary>
    public static ProtoType FindStandard(string name) =>
        (standard ??= new ProtoTypeTable(Find(Descriptor)!, [])).Get($"google.protobuf.{name}")!;

    private static string? FindConfluent(string name) =>
        name switch
        {
            "confluent/meta.proto" => """
                import "google/protobuf/descriptor.proto";
                message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
                message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
                extend google.protobuf.FileOptions { Meta file_meta = 1088; }
                extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
                extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
                extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
                extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
                """,
            "confluent/type/decimal.proto" => "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
            "confluent/type/variant.proto" => "message Variant { bytes metadata = 1; bytes value = 2; }",
            _ => null,
        };
}
