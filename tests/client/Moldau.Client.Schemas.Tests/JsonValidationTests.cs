using System.Text;
using Moldau.Schemas;
using Moldau.Schemas.Json;

namespace Moldau.Client.Schemas.Tests;

public sealed class JsonValidationTests
{
    private const string Modern = "'$schema':'https://json-schema.org/draft/2020-12/schema'";

    [Theory]
    [InlineData("'type':['integer','null']", "1.0", "1.5", "$ does not have the type integer or null")]
    [InlineData("'enum':['ü',1,null,[1]]", "'\\u00FC'", "[2]", "$ is not a value of enum")]
    [InlineData("'const':{'a':1,'b':2}", "{'b':2,'a':1.0}", "{'a':1}", "$ is not the value of const")]
    [InlineData("'maximum':9007199254740992", "9007199254740992", "9007199254740993", "$ violates maximum")]
    [InlineData("'exclusiveMinimum':0", "1e-40", "0", "$ violates exclusiveMinimum")]
    [InlineData("'minimum':0,'exclusiveMinimum':true", "1", "0", "$ violates minimum")]
    [InlineData("'multipleOf':0.01", "19.99", "19.999", "$ violates multipleOf")]
    [InlineData("'maxLength':1", "'😀'", "'ab'", "$ violates minLength or maxLength")]
    [InlineData("'pattern':'^a+$'", "'aa'", "'ab'", "$ does not match the pattern ^a+$")]
    [InlineData("'pattern':'^(?!b)'", "'a'", "'b'", "$ does not match the pattern ^(?!b)")]
    [InlineData("'items':[{'type':'string'}],'additionalItems':false", "['a']", "['a',{}]", "$[1] is not allowed")]
    [InlineData(Modern + ",'prefixItems':[true],'items':{'type':'null'}", "[[1],null]", "[[1],2]", "$[1] does not have the type null")]
    [InlineData("'uniqueItems':true", "[{'a':1},{'a':2}]", "[{'a':1},{'a':1}]", "$[1] violates uniqueItems")]
    [InlineData("'contains':{'const':1},'maxItems':2", "[2,1]", "[2]", "$ violates contains")]
    [InlineData("'minItems':1", "[0]", "[]", "$ violates minItems or maxItems")]
    [InlineData("'required':['a','b']", "{'b':{'c':1},'a':1}", "{'b':{'a':1}}", "$ lacks the required property a")]
    [InlineData("'patternProperties':{'^x':true},'additionalProperties':false", "{'x1':1}", "{'x1':[],'y':1}", "$.y is not allowed")]
    [InlineData("'propertyNames':{'maxLength':1}", "{'a':1}", "{'ab':1}", "$ has a name that propertyNames forbids: ab")]
    [InlineData("'maxProperties':1", "{'a':{'b':1}}", "{'a':1,'b':1}", "$ violates minProperties or maxProperties")]
    [InlineData("'dependencies':{'a':['b']}", "{'c':1}", "{'a':1}", "$ lacks the required property b")]
    [InlineData("'anyOf':[{'type':'null'},{'items':{'minimum':1}}]", "null", "[1,0]", "$[1] violates minimum")]
    [InlineData("'oneOf':[{'minimum':1},{'maximum':2}]", "3", "2", "$ does not match exactly one schema of oneOf")]
    [InlineData("'not':{'type':'string'}", "1", "'a'", "$ matches the schema of not")]
    [InlineData("'if':{'minimum':10},'then':{'multipleOf':10},'else':{'const':1}", "20", "2", "$ is not the value of const")]
    [InlineData(
        "'type':'object','properties':{'next':{'$ref':'#'}}",
        "{'next':{}}",
        "{'next':{'next':1}}",
        "$.next.next does not have the type object"
    )]
    [InlineData(
        Modern + ",'allOf':[{'properties':{'a':true}}],'unevaluatedProperties':false",
        "{'a':1}",
        "{'a':1,'b':2}",
        "$.b is not allowed"
    )]
    [InlineData(Modern + ",'allOf':[{'prefixItems':[true]}],'unevaluatedItems':false", "[1]", "[1,2]", "$[1] is not allowed")]
    public void A_keyword_accepts_and_refuses(string keywords, string valid, string invalid, string reason)
    {
        ParsedJsonSchema schema = Parse(keywords);
        schema.Validate(BytesOf(valid));
        Assert.EndsWith(
            $": {reason}",
            Assert.Throws<SchemaDataException>(() => schema.Validate(BytesOf(invalid))).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_valid_value_allocates_nothing()
    {
        ParsedJsonSchema schema = Parse(
            "'required':['a'],'properties':{'a':{'items':{'anyOf':[{'type':'null'},{'enum':['x'],'maxLength':3}]}}}"
        );
        byte[] value = BytesOf("{'a':['x',null]}");
        schema.Validate(value);
        long before = GC.GetAllocatedBytesForCurrentThread();
        schema.Validate(value);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static ParsedJsonSchema Parse(string keywords) =>
        (ParsedJsonSchema)ParsedSchema.Parse(SchemaType.Json, $"{{{keywords}}}".Replace('\'', '"'));

    private static byte[] BytesOf(string json) => Encoding.UTF8.GetBytes(json.Replace('\'', '"'));
}
