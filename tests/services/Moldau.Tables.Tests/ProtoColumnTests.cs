using Moldau.Schemas;

namespace Moldau.Tables.Tests;

public sealed class ProtoColumnTests
{
    private const string Head = """
        syntax = 'proto3';
        import 'google/protobuf/timestamp.proto'; import 'google/protobuf/wrappers.proto'; import 'google/protobuf/struct.proto';
        import 'google/type/date.proto'; import 'google/type/timeofday.proto'; import 'confluent/type/decimal.proto'; import 'confluent/meta.proto';
        """;

    [Theory]
    [InlineData(
        "int32 a = 1; string b = 2; optional int32 c = 3; repeated bool d = 4;",
        "",
        "a: int, b: string, c: int, d: list<boolean>",
        "{'a':0,'b':'','d':[]}"
    )]
    [InlineData(
        "uint32 a = 1; uint64 b = 2;",
        "08FFFFFFFF0F 10FFFFFFFFFFFFFFFFFF01",
        "a: long, b: decimal(20, 0)",
        "{'a':4294967295,'b':'18446744073709551615'}"
    )]
    [InlineData(
        "sint32 a = 1; sfixed32 b = 2; double c = 3;",
        "0803 15FFFFFFFF 19000000000000F83F",
        "a: int, b: int, c: double",
        "{'a':-2,'b':-1,'c':'1.5'}"
    )]
    [InlineData("repeated int32 a = 1; int32 b = 2;", "0A020102 1001 0803 1002", "a: list<int>, b: int", "{'a':[1,2,3],'b':2}")]
    [InlineData("enum E { X = 0; Y = 1; } repeated E a = 1; E b = 2;", "0A020107", "a: list<string>, b: string", "{'a':['Y','7'],'b':'X'}")]
    [InlineData("oneof o { int32 a = 1; string b = 2; }", "0805 120178", "a: int, b: string", "{'b':'x'}")]
    [InlineData(
        "map<int32, string> a = 1;",
        "0A03120178 0A020801",
        "a: map<int, string>",
        "{'a':[{'key':0,'value':'x'},{'key':1,'value':''}]}"
    )]
    [InlineData(
        "message N { int32 x = 1; int32 y = 2; } N a = 1; N b = 2;",
        "0A020801 0A021002",
        "a: struct<x: int, y: int>, b: struct<x: int, y: int>",
        "{'a':{'x':1,'y':2}}"
    )]
    [InlineData("google.protobuf.Timestamp a = 1;", "0A05 0802 10E807", "a: timestamptz", "{'a':2000001}")]
    [InlineData("google.protobuf.Int32Value a = 1; google.protobuf.StringValue b = 2;", "0A00", "a: int, b: string", "{'a':0}")]
    [InlineData(
        "google.type.Date a = 1; google.type.TimeOfDay b = 2;",
        "0A07 08B20F 1001 1802 1202 1001",
        "a: date, b: long",
        "{'a':1,'b':60000000}"
    )]
    [InlineData("google.protobuf.Value a = 1;", "0A022001", "a: string", "{'a':'true'}")]
    [InlineData("confluent.type.Decimal a = 1;", "0A05 0A010F 1801", "a: string", "{'a':'1.5'}")]
    [InlineData(
        "confluent.type.Decimal a = 1 [(confluent.field_meta) = { params: [{ key: 'precision', value: '8' }, { key: 'scale', value: '2' }] }];",
        "0A05 0A010F 1801",
        "a: decimal(8, 2)",
        "{'a':'1.50'}"
    )]
    [InlineData("M a = 1; optional int32 b = 2;", "0A021001 7801", "a: string, b: int", "{'a':'{`b`:1}'}")]
    public void A_field_becomes_a_column(string fields, string hex, string columns, string row)
    {
        MemoryTable table = new MemoryTable().AddProto($"{Head} message M {{ {fields} }}", hex);
        Assert.Equal(columns, table.Columns);
        Assert.Equal([row], table.Rows());
    }

    [Fact]
    public void A_group_of_proto2_is_a_struct() =>
        Assert.Equal(
            ["{'g':{'x':1}}"],
            new MemoryTable()
                .AddProto("message M { optional group G = 1 { optional int32 x = 2; } optional int32 y = 3; }", "0B10010C")
                .Rows()
        );

    [Theory]
    [InlineData("int32 a = 1;", "0A0100")]
    [InlineData("string a = 1;", "0A05FF")]
    [InlineData("google.type.Date a = 1;", "0A021001")]
    [InlineData("google.protobuf.Timestamp a = 1;", "0A0A08FFFFFFFFFFFFFFFF7F")]
    public void A_value_that_does_not_fit_is_refused(string fields, string hex) =>
        Assert.Throws<SchemaDataException>(() => new MemoryTable().AddProto($"{Head} message M {{ {fields} }}", hex));

    [Fact]
    public void Empty_messages_cannot_expand_without_a_bound()
    {
        string wide = string.Concat(Enumerable.Range(1, 1000).Select(static n => $"int64 f{n} = {n};"));
        var table = new MemoryTable();
        string schema = $"syntax = 'proto3'; message M {{ repeated W all = 1; }} message W {{ {wide} }}";
        Assert.Contains(
            "expands",
            Assert.Throws<SchemaDataException>(() => table.AddProto(schema, string.Concat(Enumerable.Repeat("0A00", 400_000)))).Message
        );
        Assert.Equal(["{'all':[]}"], table.AddProto(schema, "").Rows());
    }
}
