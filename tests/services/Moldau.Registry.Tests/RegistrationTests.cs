using System.Text.Json;

namespace Moldau.Registry.Tests;

public sealed class RegistrationTests
{
    private const string One = """{"type":"record","name":"Order","fields":[{"name":"number","type":"int"}]}""";
    private const string Two =
        """{"type":"record","name":"Order","fields":[{"name":"number","type":"int"},{"name":"note","type":"string","default":""}]}""";
    private const string Bad = """{"type":"record","name":"Order","fields":[{"name":"other","type":"int"}]}""";

    private readonly LoggedRegistry registry = new();

    [Fact]
    public void The_same_schema_has_one_id_in_all_subjects()
    {
        Assert.Equal((1, 1), registry.Register("orders-value", One));
        Assert.Equal((1, 1), registry.Register("orders-value", $"  {One}  "));
        Assert.Equal((1, 1), registry.Register("invoices-value", One));
        Assert.Equal((2, 2), registry.Register("orders-value", Two));
        Assert.Equal("""["invoices-value","orders-value"]""", registry.Ok("GET", "/schemas/ids/1/subjects"));
        Assert.Equal(One, registry.Ok("GET", "/schemas/ids/1/schema"));
    }

    [Fact]
    public void Version_minus_one_is_the_latest()
    {
        registry.Register("orders-value", One);
        registry.Register("orders-value", Two);
        Assert.Equal(Two, registry.Ok("GET", "/subjects/orders-value/versions/-1/schema"));
        Assert.Equal("2", registry.Ok("DELETE", "/subjects/orders-value/versions/-1"));
    }

    // Python writes its booleans with a capital.
    [Theory]
    [InlineData("False", "ba")]
    [InlineData("True", "ab")]
    public void A_flag_is_read_in_either_case(string flag, string order)
    {
        registry.Register("s", """{"type":"object","properties":{"b":{},"a":{}}}""", "JSON", $"?normalize={flag}");
        JsonElement properties = JsonElement.Parse(registry.Ok("GET", "/schemas/ids/1/schema")).GetProperty("properties");
        Assert.Equal(order, string.Concat(properties.EnumerateObject().Select(static each => each.Name)));
    }

    [Fact]
    public void Records_have_the_form_of_Confluents_registry()
    {
        registry.Register("orders-value", "\"int\"");
        registry.Ok("PUT", "/config", """{"compatibility":"full"}""");
        registry.Ok("DELETE", "/subjects/orders-value");
        Assert.Equal(
            [
                """{"keytype":"SCHEMA","subject":"orders-value","version":1,"magic":1} → {"subject":"orders-value","version":1,"id":1,"schemaType":"AVRO","schema":"\"int\"","deleted":false}""",
                """{"keytype":"CONFIG","magic":0} → {"compatibilityLevel":"FULL"}""",
                """{"keytype":"DELETE_SUBJECT","subject":"orders-value","magic":0} → {"subject":"orders-value","version":1}""",
            ],
            registry.Log
        );
    }

    [Fact]
    public void An_incompatible_schema_is_refused_with_the_reason()
    {
        registry.Register("orders-value", One);
        (int code, string message) = registry.Fails("POST", "/subjects/orders-value/versions", LoggedRegistry.Body(Bad));
        Assert.Equal(40901, code);
        Assert.StartsWith(
            "Schema being registered is incompatible with an earlier schema for subject \"orders-value\", details: [{errorType:'READER_FIELD_MISSING_DEFAULT_VALUE'",
            message
        );
        Assert.EndsWith("{validateFields: 'false', compatibility: 'BACKWARD'}]", message);
        registry.Ok("PUT", "/config/orders-value", """{"compatibility":"NONE"}""");
        Assert.Equal((2, 2), registry.Register("orders-value", Bad));
    }

    [Theory]
    [InlineData("""{"schema":"{"}""", 42201, "details: ")]
    [InlineData("""{"schema":""}""", 42201, "Empty schema")]
    [InlineData("""{"schema":"\"int\"","schemaType":"XML"}""", 42201, "Invalid schema type XML")]
    [InlineData("""{"schema":"\"int\"","references":[{"name":"x"}]}""", 42201, "a reference needs")]
    [InlineData(
        """{"schema":"\"int\"","references":[{"name":"x","subject":"x","version":1}]}""",
        42201,
        "No schema reference found for subject \"x\" and version 1"
    )]
    [InlineData("""{"schema":"\"int\"","id":7}""", 42205, "not in import mode")]
    [InlineData("""{"schema":"\"int\"","version":7}""", 42201, "Version is not one more than previous version")]
    [InlineData("[]", 400, "must be a JSON object")]
    [InlineData("{", 400, "no valid JSON")]
    public void Invalid_registrations_are_refused(string body, int code, string reason)
    {
        (int actual, string message) = registry.Fails("POST", "/subjects/s/versions", body);
        Assert.Equal(code, actual);
        Assert.Contains(reason, message);
        Assert.Empty(registry.Log);
    }

    [Fact]
    public void References_are_resolved_and_protect_what_they_refer_to()
    {
        registry.Register("address", """{"type":"record","name":"Address","fields":[]}""");
        const string Order = """{"type":"record","name":"Order","fields":[{"name":"to","type":"Address"}]}""";
        string body = LoggedRegistry.Body(Order, more: "\"references\":[{\"name\":\"Address\",\"subject\":\"address\",\"version\":-1}]");
        JsonElement answer = JsonElement.Parse(registry.Ok("POST", "/subjects/orders/versions", body));
        Assert.Equal(1, answer.GetProperty("references")[0].GetProperty("version").GetInt32());
        Assert.Equal("[2]", registry.Ok("GET", "/subjects/address/versions/1/referencedby"));
        Assert.Equal(42206, registry.Fails("DELETE", "/subjects/address").Code);
        Assert.Equal(42206, registry.Fails("DELETE", "/subjects/address/versions/1").Code);
        Assert.Contains("\"fields\":[]", registry.Ok("GET", "/subjects/orders/versions/1/schema?format=resolved"));
        // With its types written out, the schema is the same.
        string resolved = Order.Replace("\"Address\"", """{"type":"record","name":"Address","fields":[]}""");
        Assert.Equal((2, 1), registry.Register("orders", resolved));
    }

    [Fact]
    public void A_Protobuf_schema_is_served_as_a_descriptor_on_request()
    {
        registry.Register("s", "syntax = \"proto3\"; message M { int32 f = 1; }", "PROTOBUF");
        string served = JsonElement.Parse(registry.Ok("GET", "/schemas/ids/1?format=serialized")).GetProperty("schema").GetString()!;
        Assert.NotEmpty(Convert.FromBase64String(served));
        Assert.Equal((1, 1), registry.Register("s", served, "PROTOBUF"));
    }

    [Fact]
    public void Imported_schemas_keep_their_ids_and_versions()
    {
        registry.Ok("PUT", "/mode/orders", """{"mode":"IMPORT"}""");
        registry.Ok("POST", "/subjects/orders/versions", LoggedRegistry.Body(One, more: "\"id\":42,\"version\":3"));
        registry.Ok("POST", "/subjects/orders/versions", LoggedRegistry.Body(Bad, more: "\"id\":40,\"version\":1"));
        Assert.Equal("[1,3]", registry.Ok("GET", "/subjects/orders/versions"));
        Assert.Equal(
            42205,
            registry.Fails("POST", "/subjects/orders/versions", LoggedRegistry.Body(Two, more: "\"id\":42,\"version\":4")).Code
        );
        Assert.Equal((43, 1), registry.Register("others", Two));
    }

    [Fact]
    public void No_id_follows_the_largest_one()
    {
        registry.Ok("PUT", "/mode/orders", """{"mode":"IMPORT"}""");
        registry.Ok("POST", "/subjects/orders/versions", LoggedRegistry.Body(One, more: "\"id\":2147483647"));
        Assert.Equal(42205, registry.Fails("POST", "/subjects/others/versions", LoggedRegistry.Body(Two)).Code);
    }

    [Theory]
    [InlineData("POST", "/subjects/s/versions", "metadata")]
    [InlineData("PUT", "/config/s", "defaultMetadata")]
    public void What_is_too_deep_for_a_record_is_refused(string method, string target, string property)
    {
        string deep = $"\"{property}\":" + "{\"a\":" + new string('[', 63) + new string(']', 63) + "}";
        Assert.Equal(400, registry.Fails(method, target, LoggedRegistry.Body(One, more: deep)).Code);
    }

    [Fact]
    public void Fields_of_an_unexpected_type_do_not_break_requests()
    {
        registry.Append(
            new RegistryRecord(
                """{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}"""u8.ToArray(),
                """{"id":1,"schema":"\"int\"","metadata":{"properties":1}}"""u8.ToArray()
            )
        );
        Assert.Equal(40403, registry.Fails("GET", "/subjects/s/metadata?key=a&value=b").Code);
        registry.Register("t", One);
        registry.Ok("POST", "/subjects/t/versions/1/tags", """{"references":[1]}""");
    }

    [Fact]
    public void Contexts_have_ids_of_their_own()
    {
        registry.Register("orders", One);
        Assert.Equal((1, 1), registry.Register(":.lab:orders", Two));
        Assert.Equal((2, 2), Ids(registry.Ok("POST", "/contexts/.lab/subjects/orders/versions", LoggedRegistry.Body(One))));
        Assert.Equal("""[".",".lab"]""", registry.Ok("GET", "/contexts"));
        Assert.Equal("""[":.lab:orders","orders"]""", registry.Ok("GET", "/subjects"));
        Assert.Equal("""["orders"]""", registry.Ok("GET", "/subjects?subjectPrefix="));
        Assert.Equal(Two, registry.Ok("GET", "/contexts/lab/schemas/ids/1/schema"));
        Assert.Equal(One, registry.Ok("GET", "/schemas/ids/1/schema"));
    }

    [Fact]
    public void Every_state_is_restored_from_the_records()
    {
        registry.Register("a", One);
        registry.Register("a", Two);
        registry.Register(":.lab:b", One);
        registry.Ok("PUT", "/config/a", """{"compatibility":"FORWARD","normalize":true}""");
        registry.Ok("PUT", "/mode/a", """{"mode":"READONLY"}""");
        registry.Ok("DELETE", "/subjects/%3A.lab%3Ab");
        string[] questions = ["/subjects?deleted=true", "/schemas?deleted=true&subjectPrefix=:*:", "/config/a", "/mode/a", "/contexts"];
        string[] before = [.. questions.Select(question => registry.Ok("GET", question))];
        foreach (bool isCompacted in (bool[])[false, true])
        {
            registry.Restart(isCompacted);
            Assert.Equal(before, questions.Select(question => registry.Ok("GET", question)));
        }
    }

    private static (int, int) Ids(string answer)
    {
        JsonElement body = JsonElement.Parse(answer);
        return (body.GetProperty("id").GetInt32(), body.GetProperty("version").GetInt32());
    }
}
