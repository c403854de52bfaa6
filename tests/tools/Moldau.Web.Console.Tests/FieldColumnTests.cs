using System.Text;
using Moldau.Operations.Records;
using Moldau.Web.Records;

namespace Moldau.Web.Tests;

public sealed class FieldColumnTests
{
    private const string Order = """
        {"id":9223372036854775807,"total":12.50,"coupon":null,"note":"","a,b":1,"key":"own",
         "customer":{"city":"Plze\u0148","home":{"geo":{"lat":1}}},"items":[{"sku":"x"},{},{"sku":[7]}]}
        """;

    [Theory]
    [InlineData("id, total,coupon , note", "9223372036854775807|12.50|null|")]
    [InlineData("customer.city, customer.home, missing, total.cents", "Plzeň|{\"geo\":{\"lat\":1}}|–|–")]
    [InlineData("items[*].sku, items[0].sku, items[9]", "x, [7]|x|–")]
    [InlineData("[\"a,b\"], value.key, key.id, key", "1|own|7|{\"id\":7}")]
    [InlineData(",id,, id,", "9223372036854775807")]
    public void A_column_shows_its_field_as_it_is_written(string columns, string cells) =>
        Assert.Equal(cells, string.Join('|', Listed(Order, columns).Fields.Select(static each => each?.Text ?? "–")));

    [Theory]
    [InlineData("plain text")]
    [InlineData("{\"other\":1,\"id")]
    [InlineData("{\"id\":\"\\ud800\"}")]
    public void A_value_without_a_readable_field_has_an_empty_cell(string value) => Assert.Null(Assert.Single(Listed(value, "id").Fields));

    [Fact]
    public void A_field_is_found_beyond_the_beginning_that_a_list_keeps() =>
        Assert.Equal("5", Listed($$"""{"text":"{{new string('x', 5000)}}","last":5}""", "last").Fields[0]!.Text);

    [Theory]
    [InlineData("id total")]
    [InlineData("id = 1")]
    [InlineData("items[")]
    [InlineData("[\"\\x\"]")]
    [InlineData("a,b,c,d,e,f,g,h,i")]
    public void Invalid_columns_are_refused(string columns) =>
        Assert.StartsWith("Columns: ", Assert.Throws<PageException>(() => FieldColumn.Parse(columns)).Message, StringComparison.Ordinal);

    [Fact]
    public void Each_suggested_column_finds_its_field()
    {
        string[] suggested = FieldColumn.Suggest([Listed(Order, ""), Listed("[1]", ""), Listed("{no json", "")]);
        Assert.Equal(["id", "total", "coupon", "note", "[\"a,b\"]", "value.key", "customer.city", "customer.home.geo", "items"], suggested);
        Assert.All(suggested, static name => Assert.NotNull(Listed(Order, name).Fields[0]));
    }

    [Fact]
    public void Columns_are_suggested_for_a_value_that_is_cut_off() =>
        Assert.Equal(["id", "text"], FieldColumn.Suggest([Listed($$"""{"id":1,"text":"{{new string('x', 5000)}}"}""", "")]));

    private static FoundRecord Listed(string value, string columns) =>
        FoundRecord.Of(
            new PrintedRecord(new("orders", 0), 0, 0, """{"id":7}"""u8.ToArray(), Encoding.UTF8.GetBytes(value), default, null),
            FieldColumn.Parse(columns)
        );
}
