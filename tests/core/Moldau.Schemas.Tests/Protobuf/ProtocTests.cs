using Google.Protobuf;
using Google.Protobuf.Reflection;
using Moldau.Schemas.Compatibility;
using Moldau.Schemas.Protobuf;

namespace Moldau.Schemas.Tests.Protobuf;

/// <summary>Compares with protoc, for public schemas and generated ones.</summary>
public sealed class ProtocTests(ProtocTests.Corpus corpus) : IClassFixture<ProtocTests.Corpus>
{
    // With one exception, see Corpus.SpellOut: protoc refuses a declared entry, so that it gets the normal form of such a file.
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
        string[] refused = [.. stored.Keys.Where(name => stored[name].Contains("option map_entry", StringComparison.Ordinal))];
        Assert.Equal(isDescriptor && !isNormal ? corpus.WithDeclaredEntries : [], refused.ToHashSet());
        using Protoc protoc = new(
            stored.ToDictionary(
                static file => file.Key,
                file => refused.Contains(file.Key) ? corpus.Parse(file.Key, file.Value, isNormal: true).Text : file.Value
            )
        );
        corpus.AssertSame(protoc.Compile().Values, isDescriptor);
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
            }),
            isDescriptor
        );

    [Fact]
    public void Messages_keep_the_indexes_that_they_have_in_the_descriptor() => Assert.All(corpus.Descriptors, file =>
        {
            ParsedProtoSchema stored = corpus.Parse(file.Key, corpus.Parse(file.Key, isDescriptor: true).Text, isNormal: false);
            FileDescriptorProto served = FileDescriptorProto.Parser.ParseFrom(stored.ToDescriptor());
            (string Name, int[] Indexes)[] sent = [.. Places(file.Value.MessageType, file.Value.Package, [])];
            Assert.Equal(sent.Select(static each => each.Name), sent.Select(each => stored.FindMessage(each.Indexes)));
            Assert.All(sent, each => Assert.Equal(each.Indexes, stored.FindIndexes(each.Name)));
            Assert.Equal(sent.Select(Show), Places(served.MessageType, file.Value.Package, []).Select(Show));

            static string Show((string Name, int[] Indexes) place) => $"{place.Name} {string.Join('.', place.Indexes)}";
        });

    // Confluent's deserializer for Java counts the messages that the text declares, and nothing else.
    [Theory]
    [InlineData("map<int32, int32> a = 1; message N {} map<int32, int32> b = 2;", "message M,message AEntry,message N", "b")]
    [InlineData("message N {} map<int32, int32> a = 1; enum E { V = 0; }", "message M,message N", "a")]
    [InlineData("optional group G = 1 {} message N {} optional group H = 2 {}", "message M,group H,message G,message N", "")]
    [InlineData("map<int32, int32> a = 1; optional group G = 2 { message N {} }", "message M,message AEntry,message G,message N", "")]
    [InlineData("map<int32, int32> a = 1; optional group G = 2 { optional group H = 1 {} }", "message M,group G,group H", "a")]
    public void Entries_and_groups_are_declared_only_where_an_index_depends_on_them(string body, string types, string maps)
    {
        using Protoc protoc = new(new Dictionary<string, string> { ["m.proto"] = $"syntax = 'proto2'; message M {{ {body} }}" });
        string text = ParsedSchema.Parse(SchemaType.Protobuf, protoc.Compile()["m.proto"].ToByteString().ToBase64()).Text;
        string[] words = text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        (string First, string Second)[] pairs = [.. words.Zip(words.Skip(1))];
        Assert.Equal(
            types,
            string.Join(
                ',',
                pairs.Where(static each => each.First is "message" or "group").Select(static each => $"{each.First} {each.Second}")
            )
        );
        Assert.Equal(maps, string.Join(',', pairs.Where(static each => each.First == "int32>").Select(static each => each.Second)));
    }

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

    // The messages that the original file declares, with their indexes in a descriptor.
    private static IEnumerable<(string Name, int[] Indexes)> Places(IList<DescriptorProto> messages, string scope, int[] around)
    {
        foreach ((int index, DescriptorProto message) in messages.Index())
        {
            (string name, int[] indexes) = ($"{scope}.{message.Name}", [.. around, index]);
            bool isGroup = message.Name.StartsWith("Group", StringComparison.Ordinal) || message.Name == "Part";
            if (message.Options?.MapEntry != true && !isGroup)
                yield return (name, indexes);
            foreach ((string, int[]) inner in Places(message.NestedType, name, indexes))
                yield return inner;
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
        private readonly string[] expectedOfTexts;
        private readonly string[] expectedOfDescriptors;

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
            expectedOfTexts = protoc.Describe(Descriptors.Values);
            FileDescriptorProto[] copies = [.. Descriptors.Values.Select(static file => file.Clone())];
            foreach (FileDescriptorProto copy in copies)
                SpellOut(copy.Name, copy.MessageType, [.. copy.Extension]);
            expectedOfDescriptors = protoc.Describe(copies);
        }

        internal Dictionary<string, string> Texts { get; } = Protoc.PublicFiles();

        internal Dictionary<string, FileDescriptorProto> Descriptors { get; }

        internal HashSet<string> WithDeclaredEntries { get; } = [];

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

        internal void AssertSame(IEnumerable<FileDescriptorProto> files, bool isDescriptor)
        {
            string[] expected = isDescriptor ? expectedOfDescriptors : expectedOfTexts;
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

        // The text of a descriptor declares entries and groups before or around another message, whose index in records depends on
        // them. The field of such a group becomes that of a message. Returns whether any of the messages is declared.
        private bool SpellOut(string file, IList<DescriptorProto> messages, FieldDescriptorProto[] fields)
        {
            bool isDeclared = false;
            foreach (DescriptorProto message in messages.Reverse())
            {
                bool isEntry = message.Options?.MapEntry == true;
                FieldDescriptorProto? group = fields.FirstOrDefault(each =>
                    each.Type == FieldDescriptorProto.Types.Type.Group
                    && each.TypeName.EndsWith($".{message.Name}", StringComparison.Ordinal)
                );
                isDeclared |= SpellOut(file, message.NestedType, [.. message.Field, .. message.Extension]) || (group is null && !isEntry);
                if (isDeclared && group is not null)
                    group.Type = FieldDescriptorProto.Types.Type.Message;
                if (isDeclared && isEntry)
                    WithDeclaredEntries.Add(file);
            }

            return isDeclared;
        }

        private string TextOf(string name, bool isDescriptor) => isDescriptor ? Descriptors[name].ToByteString().ToBase64() : Texts[name];

        private IEnumerable<string> ImportsOf(string name) =>
            Descriptors[name].Dependency.Where(static import => !IsBuiltIn(import)).SelectMany(import => ImportsOf(import).Append(import));
    }
}
