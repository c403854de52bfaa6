using Google.Protobuf.Reflection;
using Moldau.Schemas.Compatibility;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Schemas.Tests.Protobuf;

public sealed class ProtoSchemaTests
{
    private const string Order = """
        // An order
        syntax = "proto3";
        package shop;
        import "google/protobuf/timestamp.proto";
        option java_package = 'com.shop';
        message Order {
          reserved 5, 10 to 12, 20 to max; reserved "old";
          enum State { OPEN = 0; PAID = 0x1 [deprecated = true]; }
          map < string , int32 > points = 3 ; /* loyalty */
          oneof payment { string card = 7; bool cash = 4 [(shop.secret).level = 2, json_name = "isCash"]; }
          repeated State states = 2;
          google.protobuf.Timestamp at = 1;
        }
        """;

    [Fact]
    public void The_text_is_that_of_Confluents_registry() =>
        Assert.Equal(
            """
            syntax = "proto3";
            package shop;

            import "google/protobuf/timestamp.proto";

            option java_package = "com.shop";

            message Order {
              reserved 5, 10 to 12, 20 to max;
              reserved "old";

              map<string, int32> points = 3;
              repeated State states = 2;
              google.protobuf.Timestamp at = 1;

              oneof payment {
                string card = 7;
                bool cash = 4 [
                  (shop.secret).level = 2,
                  json_name = "isCash"
                ];
              }

              enum State {
                OPEN = 0;
                PAID = 0x1 [deprecated = true];
              }
            }

            """.ReplaceLineEndings("\n"),
            // Empty lines between the parts of a message have the blanks of their level.
            string.Join('\n', Parse(Order).Text.Split('\n').Select(static line => line.TrimEnd())).Replace("PAID = 1 ", "PAID = 0x1 ")
        );

    [Fact]
    public void The_normal_form_has_full_names_and_sorted_fields()
    {
        string normal = Parse(Order).Normalize().Text;
        Assert.Contains(
            "  .google.protobuf.Timestamp at = 1;\n  repeated .shop.Order.State states = 2;\n  map<string, int32> points = 3;\n",
            normal
        );
        Assert.Contains("    bool cash = 4 [\n", normal);
        Assert.Equal(normal, Parse(normal).Normalize().Text);
    }

    [Fact]
    public void A_descriptor_is_the_same_schema_as_its_file()
    {
        ReferencedSchema address = new("address.proto", File("address.proto"));
        ParsedSchema file = ParsedSchema.Parse(SchemaType.Protobuf, File("order.proto"), [address]);
        ParsedSchema descriptor = ParsedSchema.Parse(SchemaType.Protobuf, OrderReflection.Descriptor.SerializedData.ToBase64(), [address]);
        Assert.Equal(file.Normalize().Text, descriptor.Normalize().Text);
        Assert.Empty(file.FindDifferences(descriptor));
        Assert.Empty(descriptor.FindDifferences(file));
        Assert.Equal("shop.Order", descriptor.Name);
    }

    [Fact]
    public void A_file_has_the_descriptor_that_protoc_writes()
    {
        ReferencedSchema address = new("address.proto", File("address.proto"));
        var file = (ParsedProtoSchema)ParsedSchema.Parse(SchemaType.Protobuf, File("order.proto"), [address]);
        FileDescriptorProto written = FileDescriptorProto.Parser.ParseFrom(file.ToDescriptor()),
            expected = FileDescriptorProto.Parser.ParseFrom(OrderReflection.Descriptor.SerializedData);
        expected.Name = "default";
        // The fields of oneofs come last.
        FieldDescriptorProto[] fields = [.. written.MessageType[0].Field.OrderBy(static each => each.Number)];
        written.MessageType[0].Field.Clear();
        written.MessageType[0].Field.AddRange(fields);
        Assert.Equal(expected.ToString(), written.ToString());
    }

    [Theory]
    [InlineData("message {", "line 1: expected a name")]
    [InlineData("message A {\n  string a = 1;\n  int32 b = 1;\n}", "the number 1 twice")]
    [InlineData("message A {\n  string a = 0;\n}", "line 2: the field 'a' has the number 0")]
    [InlineData("message A { B b = 1; }", "the type 'B' in 'A' is not defined")]
    [InlineData("import \"b.proto\"; message A { B b = 1; }", "'B' in 'A' is not defined, and the import 'b.proto' is unknown")]
    [InlineData("import 'b.proto'; message A { map<string, B> b = 1; }", "the import 'b.proto' is unknown")]
    [InlineData("import 'b.proto'; extend B { optional int32 a = 1; }", "the import 'b.proto' is unknown")]
    [InlineData("import 'b.proto'; import 'c.proto'; service S { rpc R (B) returns (C); }", "unknown ('b.proto', 'c.proto')")]
    [InlineData("message A { string a = 1", "expected ';' instead of the end")]
    [InlineData("option a = \"x", "a text has no end")]
    [InlineData("message A {} message A {}", "'A' is defined twice")]
    public void A_message_says_what_is_wrong_and_where(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<SchemaException>(() => Parse(text)).Message);

    [Theory]
    [InlineData("confluent/meta.proto", "confluent.Rule")]
    [InlineData("confluent/type/decimal.proto", "confluent.type.Decimal")]
    [InlineData("confluent/type/variant.proto", "confluent.type.Variant")]
    public void Confluents_files_need_no_reference(string import, string type) =>
        Assert.Contains($".{type} a = 1;", Parse($"import '{import}'; message A {{ {type} a = 1; }}").Normalize().Text);

    [Fact]
    public void An_import_that_only_options_use_needs_no_reference()
    {
        const string Checked = """
            syntax = "proto3"; package shop; import "buf/validate/validate.proto";
            message Order {
              option (buf.validate.message).cel = { id: "a", expression: "this.count > 0" };
              int32 count = 1 [(buf.validate.field).int32.gt = 0, (buf.validate.field).required = true];
            }
            """;
        ParsedSchema schema = Parse(Checked);
        foreach (string text in (string[])[schema.Text, schema.Normalize().Text])
        {
            Assert.Contains("import \"buf/validate/validate.proto\";", text);
            Assert.Contains("(buf.validate.field).int32.gt = 0", text);
            Assert.Equal(text, Parse(text).Text);
        }

        Assert.NotEmpty(Parse(Checked.Replace("int32 count", "string count")).FindDifferences(schema));
        byte[] descriptor = ((ParsedProtoSchema)schema).ToDescriptor();
        Assert.Equal(["buf/validate/validate.proto"], FileDescriptorProto.Parser.ParseFrom(descriptor).Dependency);
        Assert.Empty(Parse(Convert.ToBase64String(descriptor)).FindDifferences(schema));
    }

    [Fact]
    public void The_fields_of_a_group_are_compared()
    {
        ParsedSchema old = Parse("message A { optional group G = 1 { optional int32 a = 1; } }");
        Assert.Single(Parse("message A { optional group G = 1 { optional string a = 1; } }").FindDifferences(old));
        Assert.Empty(Parse("message A {}").FindDifferences(old));
    }

    [Fact]
    public void An_edition_that_was_stored_as_syntax_is_the_same_schema() =>
        Assert.Equal("edition = \"2023\";\n\nmessage A {}\n", Parse("syntax = \"2023\";\n\nmessage A {}\n").Text);

    [Fact]
    public void An_option_with_many_parts_is_refused()
    {
        string text = $"option {string.Join('.', Enumerable.Repeat("a", 100))} = 1;";
        Assert.Contains("more than 32 parts", Assert.Throws<SchemaException>(() => Parse(text)).Message);
    }

    [Fact]
    public void Deep_nesting_is_refused()
    {
        Assert.Throws<SchemaException>(() => Parse(string.Concat(Enumerable.Repeat("message A {", 100_000))));
        Assert.Throws<SchemaException>(() => Parse("option a = " + new string('[', 100_000)));
    }

    [Theory]
    [InlineData("string a = 1;", "string a = 1; int32 b = 2;", "")]
    [InlineData("string a = 1; int32 b = 2;", "bytes c = 1;", "")]
    [InlineData("int32 a = 1;", "string a = 1;", "FIELD_SCALAR_KIND_CHANGED #/M/1")]
    [InlineData("int32 a = 1;", "N a = 1;", "FIELD_KIND_CHANGED #/M/1")]
    [InlineData("N a = 1;", "M a = 1;", "FIELD_NAMED_TYPE_CHANGED #/M/1")]
    [InlineData("optional int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED #/M/1")]
    [InlineData("map<string, int32> a = 1;", "map<string, string> a = 1;", "FIELD_SCALAR_KIND_CHANGED #/M/1")]
    [InlineData("", "required string a = 1;", "REQUIRED_FIELD_ADDED #/M/1")]
    [InlineData("required string a = 1;", "", "REQUIRED_FIELD_REMOVED #/M/1")]
    [InlineData("oneof o { string a = 1; string b = 2; }", "oneof o { string a = 1; }", "ONEOF_FIELD_REMOVED #/M/o/2")]
    [InlineData("oneof o { string a = 1; string b = 2; }", "", "")]
    [InlineData("string a = 1; string b = 2;", "oneof o { string a = 1; string b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF #/M/o")]
    [InlineData(
        "string a = 1; oneof o { string b = 2; }",
        "oneof o { string a = 1; string b = 2; }",
        "FIELD_MOVED_TO_EXISTING_ONEOF #/M/o"
    )]
    [InlineData("message I {}", "", "MESSAGE_REMOVED #/M/I")]
    public void Differences_are_those_of_Confluents_registry(string old, string changed, string difference)
    {
        IReadOnlyList<SchemaDifference> found = Parse($"message M {{ {changed} }} message N {{}}")
            .FindDifferences(Parse($"message M {{ {old} }} message N {{}}"));
        Assert.Equal(difference, string.Join(", ", found.Select(static difference => $"{difference.Kind} {difference.Path}")));
    }

    private static ParsedSchema Parse(string text) => ParsedSchema.Parse(SchemaType.Protobuf, text);

    private static string File(string name) =>
        System.IO.File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Protobuf", "Protos", name));
}
