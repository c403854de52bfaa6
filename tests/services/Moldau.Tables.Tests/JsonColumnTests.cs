using System.Text;
using Moldau.Schemas;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Tests;

public sealed class JsonColumnTests
{
    [Theory]
    [InlineData("{'type':'integer'}", "1e3", "long", "1000")]
    [InlineData("{'type':['integer','number','null']}", "2", "double", "'2'")]
    [InlineData("{'enum':['a','ä']}", "'\\u00e4'", "string", "'ä'")]
    [InlineData("{'type':'string','format':'date'}", "'1969-12-31'", "date", "-1")]
    [InlineData("{'type':'string','format':'date-time'}", "'1970-01-01T01:00:01.000002999+01:00'", "timestamptz", "1000002")]
    [InlineData("{'type':'string','format':'date-time'}", "'1970-01-01 00:00:02'", "timestamptz", "2000000")]
    [InlineData("{'type':['string','boolean']}", "true", "struct<boolean: boolean, string: string>", "{'boolean':true}")]
    [InlineData("{'type':'array','items':{'type':'integer'}}", "[1,null]", "list<long>", "[1,null]")]
    [InlineData("{'type':'object','additionalProperties':{'type':'integer'}}", "{'a':1}", "map<string, long>", "[{'key':'a','value':1}]")]
    [InlineData("{'type':'object'}", "{'a': [1]}", "string", "'{`a`: [1]}'")]
    [InlineData(
        "{'oneOf':[{'properties':{'a':{'const':1}}},{'properties':{'b':{'type':'string'}}}]}",
        "{'b':'x','c':[1]}",
        "struct<a: long, b: string>",
        "{'b':'x'}"
    )]
    [InlineData(
        "{'allOf':[{'$ref':'#/$defs/n'},{'required':['v']}]}",
        "{'v':1,'next':{'v':2}}",
        "struct<v: long, next: string>",
        "{'v':1,'next':'{`v`:2}'}"
    )]
    [InlineData("{'$ref':'#'}", "{'f':null}", "string", "'{`f`:null}'")]
    [InlineData("{'type':'array','items':{'type':'integer'}}", "[1],'f':[2]", "list<long>", "[2]")]
    public void A_property_becomes_a_column(string type, string json, string column, string value)
    {
        MemoryTable table = new MemoryTable().AddJson(SchemaOf(type), $"\uFEFF {{'f':{json}}}\r\n");
        Assert.Equal($"f: {column}", table.Columns);
        Assert.Equal([$"{{'f':{value}}}"], table.Rows());
    }

    [Theory]
    [InlineData("{'type':'integer'}", "{'f':1.5}")]
    [InlineData("{'type':'integer'}", "{'f':9223372036854775808}")]
    [InlineData("{'type':'integer'}", "{'f':'1'}")]
    [InlineData("{'type':'number'}", "{'f':1e999}")]
    [InlineData("{'type':'string'}", "{'f':'\\ud800'}")]
    [InlineData("{'type':'string','format':'date'}", "{'f':'2026-02-30'}")]
    [InlineData("{'type':'object','additionalProperties':false}", "{'f':{'a':1}}")]
    [InlineData("{}", "{} {}")]
    [InlineData("{}", "[]")]
    [InlineData("{}", "")]
    public void A_value_that_does_not_fit_is_refused(string type, string json) =>
        Assert.Throws<SchemaDataException>(() => new MemoryTable().AddJson(SchemaOf(type), json));

    [Fact]
    public void Nesting_has_a_bound() =>
        Assert.Throws<SchemaDataException>(() =>
            new MemoryTable().AddJson(SchemaOf("{}"), $"{{'f':{new string('[', 100_000)}{new string(']', 100_000)}}}")
        );

    [Fact]
    public void A_proposed_schema_fits_its_sample()
    {
        string[] sample =
        [
            "{'id':1,'at':'2026-01-01T00:00:00Z','price':1,'tags':[],'x':1}",
            "{'id':2,'price':1.5,'tags':['a'],'x':'a','to':{'day':'2026-01-01'},'no':null}",
        ];
        var inference = new JsonInference();
        Assert.All(sample, json => Assert.True(inference.TryAdd(Encoding.UTF8.GetBytes(MemoryTable.Quote(json)))));
        Assert.False(inference.TryAdd("{\"broken\":1"u8));
        Assert.Equal(
            "id: long, at: timestamptz, price: double, tags: list<string>, x: string, to: struct<day: date>",
            new MemoryTable()
                .AddJson(DefinitionSchema.Of(inference.Extend(new JsonShape(DataFiles.Columns.TypeKind.Struct))), sample)
                .Columns
        );
    }

    private static string SchemaOf(string type) =>
        "{'properties':{'f':" + type + "},'$defs':{'n':{'properties':{'v':{'type':'integer'},'next':{'$ref':'#/$defs/n'}}}}}";
}
