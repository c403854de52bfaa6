using Moldau.DataFiles;
using Moldau.Schemas;
using Moldau.Tables.Decoding;
using static Moldau.Tables.Tests.MemoryTable;

namespace Moldau.Tables.Tests;

public sealed class EvolutionTests
{
    private const string Money = "{'type':'bytes','logicalType':'decimal','scale':1,'precision':";

    [Theory]
    [InlineData("'int'", "1", "'long'", "5000000000", "f: long", "{'f':1}", "{'f':5000000000}")]
    [InlineData("'float'", "0.5", "'double'", "0.1", "f: double", "{'f':'0.5'}", "{'f':'0.1'}")]
    [InlineData(Money + "4}", "-1.5", Money + "30}", "2.5", "f: decimal(30, 1)", "{'f':'-1.5'}", "{'f':'2.5'}")]
    [InlineData("'double'", "0.5", "'int'", "2", "f: double", "{'f':'0.5'}", "{'f':'2'}")]
    [InlineData("'long'", "1", "'double'", "0.5", "f: long, f_double: double", "{'f':1}", "{'f_double':'0.5'}")]
    [InlineData(
        "'int'",
        "1",
        "['int','string']",
        "'a'",
        "f: int, f_union: struct<int: int, string: string>",
        "{'f':1}",
        "{'f_union':{'string':'a'}}"
    )]
    [InlineData("'bytes'", "'ab'", "'string'", "'ab'", "f: binary, f_string: string", "{'f':'6162'}", "{'f_string':'ab'}")]
    [InlineData("'string'", "'ab'", "'bytes'", "'ab'", "f: string, f_binary: binary", "{'f':'ab'}", "{'f_binary':'6162'}")]
    [InlineData(
        "{'type':'array','items':'bytes'}",
        "['ab']",
        "{'type':'array','items':'string'}",
        "['ab']",
        "f: list<binary>, f_list: list<string>",
        "{'f':['6162']}",
        "{'f_list':['ab']}"
    )]
    [InlineData("'null'", "null", "['null','int']", "1", "f: int", "{}", "{'f':1}")]
    public void Old_and_new_types_can_alternate(
        string oldType,
        string oldValue,
        string newType,
        string newValue,
        string columns,
        string oldRow,
        string newRow
    )
    {
        (string before, string after) = (Record($"{{'name':'f','type':{oldType}}}"), Record($"{{'name':'f','type':{newType}}}"));
        MemoryTable table = new MemoryTable()
            .AddAvro(before, $"{{'f':{oldValue}}}")
            .AddAvro(after, $"{{'f':{newValue}}}")
            .AddAvro(before, $"{{'f':{oldValue}}}");
        Assert.Equal(columns, table.Columns);
        Assert.Equal([oldRow, newRow, oldRow], table.Rows());
    }

    [Fact]
    public void A_table_of_the_first_release_keeps_text_in_a_column_of_bytes() =>
        Assert.Equal(
            ["{'f':'61'}", "{'f':'62'}"],
            new MemoryTable(isLegacy: true)
                .AddAvro(Record("{'name':'f','type':'bytes'}"), "{'f':'a'}")
                .AddAvro(Record("{'name':'f','type':'string'}"), "{'f':'b'}")
                .Rows()
        );

    [Fact]
    public void A_whole_value_of_text_fits_a_column_of_bytes() =>
        Assert.Equal(
            ["{'value':'FF'}", "{'value':'61'}"],
            new MemoryTable()
                .Add(RecordDecoder.Of(ColumnFormat.Bytes, null)!, [0xFF])
                .Add(RecordDecoder.Of(ColumnFormat.Text, null)!, [0x61])
                .Rows()
        );

    [Fact]
    public void An_incompatible_type_is_refused() =>
        Assert.Throws<SchemaDataException>(() =>
            new MemoryTable().AddAvro(Record("{'name':'f','type':'string'}")).AddAvro(Record("{'name':'f','type':'int'}"))
        );

    [Fact]
    public void A_field_within_a_list_is_null_in_earlier_files()
    {
        const string Old = "'a':{'items':{'type':'integer'}}";
        MemoryTable table = new MemoryTable()
            .AddJson("{'properties':{'l':{'items':{'properties':{" + Old + "}}}}}", "{'l':[{'a':[1,2]},null,{}]}", "{'l':[]}", "{}")
            .AddJson("{'properties':{'l':{'items':{'properties':{'b':{'type':'string'}}}}}}", "{'l':[{'b':'x'}]}");
        Assert.Equal(["{'l':[{'a':[1,2]},null,{}]}", "{'l':[]}", "{}", "{'l':[{'b':'x'}]}"], table.Rows());
    }

    [Fact]
    public void A_field_with_an_alias_keeps_its_column() =>
        Assert.Equal(
            ["{'a':1}", "{'a':2}"],
            new MemoryTable()
                .AddAvro(Record("{'name':'a','type':'int'}"), "{'a':1}")
                .AddAvro(Record("{'name':'b','type':'int','aliases':['a']}"), "{'b':2}")
                .Rows()
        );

    [Fact]
    public void Names_that_collide_keep_their_columns_in_any_order()
    {
        MemoryTable table = new MemoryTable()
            .AddJson(
                "{'properties':{'id':{},'ID':{},'_kafka_offset':{},'_file':{},'a.b':{},'':{}}}",
                "{'id':1,'ID':2,'_kafka_offset':3,'_file':4,'a.b':5,'':6}"
            )
            .AddJson("{'properties':{'ID_2':{},'a_b':{},'ID':{},'_kafka_offset':{}}}", "{'ID_2':7,'a_b':8,'ID':9,'_kafka_offset':10}");
        Assert.Equal(
            [
                "{'id':'1','ID_2':'2','value_kafka_offset':'3','value_file':'4','a_b':'5','_':'6'}",
                "{'ID_2':'9','value_kafka_offset':'10','ID_2_2':'7','a_b_2':'8'}",
            ],
            table.Rows()
        );
    }

    [Theory]
    [InlineData("int32", "08 01", "bool", "08 01", "{'f':1}", "{'f_boolean':true}")]
    [InlineData("int32", "08 01", "E", "08 01", "{'f':1}", "{'f_string':'B'}")]
    [InlineData("bytes", "0A 01 61", "string", "0A 01 61", "{'f':'61'}", "{'f_string':'a'}")]
    [InlineData("E", "08 01", "int64", "08 01", "{'f':'B'}", "{'f_long':1}")]
    [InlineData("string", "0A 01 61", "repeated string", "0A 01 61", "{'f':'a'}", "{'f_list':['a']}")]
    [InlineData("repeated string", "0A 01 61", "string", "0A 01 61", "{'f':['a']}", "{'f_string':'a'}")]
    public void A_compatible_change_of_Protobuf_gets_a_second_column(
        string oldType,
        string oldValue,
        string newType,
        string newValue,
        string oldRow,
        string newRow
    )
    {
        Assert.Equal([oldRow, newRow], new MemoryTable().AddProto(Of(oldType), oldValue).AddProto(Of(newType), newValue).Rows());

        static string Of(string type) => $"syntax = 'proto3'; message M {{ {type} f = 1; }} enum E {{ A = 0; B = 1; }}";
    }

    [Fact]
    public void A_property_may_lose_its_type_and_an_object_may_get_properties() =>
        Assert.Equal(
            ["{'a':1,'b':'{}'}", "{'a_string':'true','b_struct':{'c':2}}"],
            new MemoryTable()
                .AddJson("{'properties':{'a':{'type':'integer'},'b':{'type':'object'}}}", "{'a':1,'b':{}}")
                .AddJson("{'properties':{'a':{},'b':{'properties':{'c':{'type':'integer'}}}}}", "{'a':true,'b':{'c':2}}")
                .Rows()
        );
}
