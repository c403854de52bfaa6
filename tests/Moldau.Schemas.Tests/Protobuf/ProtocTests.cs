using Google.Protobuf;
using Google.Protobuf.Reflection;
using Moldau.Schemas.Compatibility;
using Moldau.Schemas.Protobuf;

namespace Moldau.Schemas.Tests.Protobuf;

/// <summary>Compares with protoc, for public schemas and generated ones.</summary>
public sealed class ProtocTests(ProtocTests.Corpus corpus) : IClassFixture<ProtocTests.Corpus>
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Protoc_accepts_the_stored_text_and_gives_the_same_descriptor(bool isDescriptor, bool isNormal)
    {
        Dictionary<string, string> stored = corpus.Texts.Keys.ToDictionary(
            static name => name,
            name => corpus.Parse(name, isDescriptor, isNormal).Text
        );
        using Protoc protoc = new(stored);
        corpus.AssertSame(protoc.Compile().Values);
        Assert.All(stored, file => Assert.Equal(file.Value, corpus.Parse(file.Key, file.Value, isNormal).Text));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_served_descriptor_is_that_of_protoc(bool isDescriptor) =>
        corpus.AssertSame(
            corpus.Texts.Keys.Select(name =>
            {
                FileDescriptorProto served = FileDescriptorProto.Parser.ParseFrom(corpus.Parse(name, isDescriptor).ToDescriptor());
                served.Name = name;
                return served;
            })
        );

    [Fact]
    public void Messages_keep_the_indexes_that_they_have_in_the_descriptor() => Assert.All(corpus.Descriptors, file =>
        {
            ParsedProtoSchema stored = corpus.Parse(file.Key, corpus.Parse(file.Key, isDescriptor: true).Text, isNormal: false);
            Check(
                stored,
                file.Value.MessageType,
                FileDescriptorProto.Parser.ParseFrom(stored.ToDescriptor()).MessageType,
                file.Value.Package,
                []
            );
        });

    [Fact]
    public void A_descriptor_is_compatible_with_its_reduced_form() => Assert.All(corpus.Descriptors.Keys, name =>
        {
            ParsedProtoSchema whole = corpus.Parse(name, isDescriptor: true);
            SchemaVersion reduced = new(1, corpus.Parse(name, whole.ReducedText, isNormal: false));
            Assert.Empty(CompatibilityCheck.FindProblems(CompatibilityLevel.Full, whole, [reduced]));
        });

    [Fact]
    public void The_built_in_files_declare_what_Googles_do()
    {
        string[] names = [.. corpus.Texts.Keys.Where(Corpus.IsBuiltIn)];
        Assert.Equal(28, names.Length);
        Assert.All(names, name =>
            Assert.Equal(Declarations(ProtoParser.Parse(corpus.Texts[name])), Declarations(ProtoKnownFiles.Find(name)!))
        );
    }

    private static void Check(
        ParsedProtoSchema schema,
        IList<DescriptorProto> sent,
        IList<DescriptorProto> served,
        string scope,
        int[] around
    )
    {
        foreach (
            (int index, DescriptorProto message) in sent.Index()
                .Where(static each =>
                    each.Item.Options?.MapEntry != true
                    && !each.Item.Name.StartsWith("Group", StringComparison.Ordinal)
                    && each.Item.Name != "Part"
                )
        )
        {
            string name = $"{scope}.{message.Name}";
            Assert.Equal(name, schema.FindMessage([.. around, index]));
            Assert.Equal([.. around, index], schema.FindIndexes(name));
            Assert.Equal(message.Name, served[index].Name);
            Check(schema, message.NestedType, served[index].NestedType, name, [.. around, index]);
        }
    }

    private static string[] Declarations(ProtoFile file) =>
        [$"{file.Syntax} {file.Package}", .. file.Imports, .. Declarations(file.Messages, file.Enums)];

    private static IEnumerable<string> Declarations(List<ProtoMessage> messages, List<ProtoEnum> enums) =>
        messages
            .SelectMany(static message =>
                message
                    .AllFields.Select(each => $"{message.Name} {each.Label} {each.Type} {each.Name} {each.Number}")
                    .Append(message.Name)
                    .Concat(Declarations(message.Messages, message.Enums))
            )
            .Concat(enums.SelectMany(static choice => choice.Constants.Select(each => $"{choice.Name} {each.Name} {each.Number}")));

    /// <summary>Holds the schemas, and what protoc makes of them.</summary>
    public sealed class Corpus : IDisposable
    {
        private readonly Protoc protoc;
        private readonly string[] expected;

        public Corpus()
        {
            Texts["options.proto"] = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Protobuf", "Protos", "options.proto"));
            Texts["extend.proto"] =
                """syntax = "proto2"; package only; import "options.proto"; extend opt.Rule { optional int32 a = 101; }""";
            Texts["service.proto"] =
                """syntax = "proto3"; package only; import "options.proto"; service S { rpc R (opt.Rule) returns (opt.Check); }""";
            Texts["shadow.proto"] =
                """syntax = "proto3"; package a.opt; import "options.proto"; message M { int32 i = 1 [(.opt.levels) = LOW]; }""";
            Texts["checked.proto"] = """
                syntax = "proto3"; package shop; import "buf/validate/validate.proto"; import "google/type/datetime.proto";
                message Order {
                  option (buf.validate.message).cel = { id: "b", expression: "this.count > 0" };
                  option (buf.validate.message).cel = { id: "a", expression: "has(this.at)" };
                  int32 count = 1 [(buf.validate.field).int32.gt = 0, (buf.validate.field).int32.not_in = 7, (buf.validate.field).int32.not_in = 3];
                  google.type.DateTime at = 2 [(buf.validate.field).required = true];
                }
                """;
            for (int seed = 0; seed < 40; seed++)
                Texts[$"seed{seed}.proto"] = new ProtoGenerator(seed).File();
            protoc = new Protoc(Texts);
            Descriptors = protoc.Compile();
            expected = protoc.Describe(Descriptors.Values);
        }

        internal Dictionary<string, string> Texts { get; } = Protoc.PublicFiles();

        internal Dictionary<string, FileDescriptorProto> Descriptors { get; }

        public void Dispose() => protoc.Dispose();

        internal static bool IsBuiltIn(string name) =>
            name.StartsWith("google/protobuf/", StringComparison.Ordinal) || name.StartsWith("google/type/", StringComparison.Ordinal);

        internal ParsedProtoSchema Parse(string name, bool isDescriptor, bool isNormal = false) =>
            Parse(name, TextOf(name, isDescriptor), isNormal, isDescriptor);

        internal ParsedProtoSchema Parse(string name, string text, bool isNormal, bool importsDescriptors = false)
        {
            ReferencedSchema[] references =
            [
                .. ImportsOf(name).Distinct().Select(import => new ReferencedSchema(import, TextOf(import, importsDescriptors))),
            ];
            ParsedSchema schema = ParsedSchema.Parse(SchemaType.Protobuf, text, references);
            return (ParsedProtoSchema)(isNormal ? schema.Normalize() : schema);
        }

        internal void AssertSame(IEnumerable<FileDescriptorProto> files)
        {
            string[] actual = protoc.Describe(files);
            int same = expected.AsSpan().CommonPrefixLength(actual);
            string Around(string[] lines) => string.Join('\n', lines.Skip(same - 12).Take(20));
            string? file = expected
                .Take(same)
                .LastOrDefault(static line => line.Contains(".proto\"") && line.StartsWith("  name", StringComparison.Ordinal));
            Assert.True(
                same == Math.Max(expected.Length, actual.Length),
                $"{file}, expected:\n{Around(expected)}\nactual:\n{Around(actual)}"
            );
        }

        private string TextOf(string name, bool isDescriptor) => isDescriptor ? Descriptors[name].ToByteString().ToBase64() : Texts[name];

        private IEnumerable<string> ImportsOf(string name) =>
            Descriptors[name].Dependency.Where(static import => !IsBuiltIn(import)).SelectMany(import => ImportsOf(import).Append(import));
    }
}
