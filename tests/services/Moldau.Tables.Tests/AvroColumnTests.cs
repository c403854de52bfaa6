using Moldau.Schemas;
using static Moldau.Tables.Tests.MemoryTable;

namespace Moldau.Tables.Tests;

public sealed class AvroColumnTests
{
    [Theory]
    [InlineData("'boolean'", "01", "boolean", "true")]
    [InlineData("'int'", "03", "int", "-2")]
    [InlineData("'float'", "0000C07F", "float", "'NaN'")]
    [InlineData("'string'", "04C3A4", "string", "'ä'")]
    [InlineData("{'type':'fixed','name':'F','size':2}", "ABCD", "binary", "'ABCD'")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','B']}", "02", "string", "'B'")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':5,'scale':2}", "04FF38", "decimal(5, 2)", "'-2.00'")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':38,'scale':1}", "02FF", "decimal(38, 1)", "'-0.1'")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':50,'scale':3}", "0207", "string", "'0.007'")]
    [InlineData("{'type':'bytes','logicalType':'big-decimal'}", "06020F02", "string", "'1.5'")]
    [InlineData("{'type':'int','logicalType':'date'}", "01", "date", "-1")]
    [InlineData("{'type':'int','logicalType':'time-millis'}", "04", "long", "2000")]
    [InlineData("{'type':'long','logicalType':'timestamp-millis'}", "04", "timestamptz", "2000")]
    [InlineData("{'type':'long','logicalType':'local-timestamp-nanos'}", "01", "timestamp", "-1")]
    [InlineData(
        "{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}",
        "00112233445566778899AABBCCDDEEFF",
        "string",
        "'00112233-4455-6677-8899-aabbccddeeff'"
    )]
    [InlineData(
        "{'type':'fixed','name':'D','size':12,'logicalType':'duration'}",
        "0100000002000000FFFFFFFF",
        "struct<months: long, days: long, millis: long>",
        "{'months':1,'days':2,'millis':4294967295}"
    )]
    [InlineData("['null','long']", "0206", "long", "3")]
    [InlineData("['int','null','string']", "040261", "struct<int: int, string: string>", "{'string':'a'}")]
    [InlineData("{'type':'array','items':['null','int']}", "0200 0104 0202 00", "list<int>", "[null,1]")]
    [InlineData(
        "{'type':'map','values':{'type':'array','items':'int'}}",
        "02 0261 00 00",
        "map<string, list<int>>",
        "[{'key':'a','value':[]}]"
    )]
    [InlineData("{'type':'record','name':'Empty','fields':[]}", "", "struct<_empty: boolean>", "{}")]
    [InlineData("['null','R']", "02 02 00", "string", "'{`f`:{`f`:null}}'")]
    public void A_field_becomes_a_column(string type, string hex, string column, string value)
    {
        MemoryTable table = new MemoryTable().Add(
            AvroOf(Record($"{{'name':'f','type':{type}}}")),
            Convert.FromHexString(hex.Replace(" ", ""))
        );
        Assert.Equal($"f: {column}", table.Columns);
        Assert.Equal([$"{{'f':{value}}}"], table.Rows());
    }

    [Theory]
    [InlineData("'string'", "02FF")]
    [InlineData("'string'", "FEFFFFFF0F")]
    [InlineData("['null','int']", "04")]
    [InlineData("{'type':'enum','name':'E','symbols':['A']}", "01")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':2}", "0264")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':38}", "220100000000000000000000000000000000")]
    [InlineData("{'type':'array','items':'null'}", "FEFFFFFFFFFFFFFF7F00")]
    public void A_value_that_does_not_fit_leaves_nothing_in_the_columns(string type, string hex)
    {
        string schema = Record(
            $"{{'name':'a','type':{{'type':'array','items':'string'}}}},{{'name':'f','type':['null',{(type[0] == '[' ? "'int'" : type)}]}}"
        );
        MemoryTable table = new MemoryTable().AddAvro(schema, "{'a':['x'],'f':null}");
        byte[] damaged = Convert.FromHexString("02026200" + (type[0] == '[' ? "" : "02") + hex);
        Assert.Throws<SchemaDataException>(() => table.Add(AvroOf(schema), damaged));
        Assert.Equal(["{'a':['x']}", "{'a':['y']}"], table.AddAvro(schema, "{'a':['y'],'f':null}").Rows());
    }

    [Theory]
    [InlineData("timestamp-millis", long.MaxValue, "{}")]
    [InlineData("timestamp-nanos", 1999, "{'f':1}")]
    public void A_time_that_microseconds_cannot_hold_is_rescued(string type, long value, string row)
    {
        string schema = Record($"{{'name':'f','type':{{'type':'long','logicalType':'{type}'}}}}");
        MemoryTable table = new MemoryTable().AddAvro(schema, $"{{'f':{value}}}");
        Assert.Equal([row], table.Rows());
        Assert.Equal($"{{'/f':{value}}}", table.Rescued());
    }

    [Fact]
    public void A_linked_list_of_any_length_has_a_bounded_depth() =>
        Assert.Throws<SchemaDataException>(() =>
            new MemoryTable().Add(AvroOf(Record("{'name':'next','type':['null','R']}")), [.. Enumerable.Repeat((byte)2, 100_000), 0])
        );

    [Fact]
    public void A_schema_that_expands_to_millions_of_fields_is_refused()
    {
        string schema = Record("{'name':'a','type':'int'}", "T0");
        for (int i = 1; i < 22; i++)
            schema = Record($"{{'name':'a','type':{schema}}},{{'name':'b','type':'T{i - 1}'}}", $"T{i}");
        Assert.Throws<SchemaDataException>(() => AvroOf(schema));
    }

    [Fact]
    public void A_value_that_is_no_record_is_one_column() =>
        Assert.Equal(["{'value':'0102'}"], new MemoryTable().Add(AvroOf("'bytes'"), [1, 2]).Rows());
}
