using System.Text;
using Moldau.Operations;
using Moldau.Operations.Records;

namespace Moldau.Web.Tests;

public sealed class FieldConditionTests
{
    private const string Order = """
        {"note":{"id":1},"id":9223372036854775807,"total":12.50,"paid":true,"coupon":null,"count":"42","at":"2026-01-31T09:55",
         "customer":{"city":"Plze\u0148","name":"Salt and Pepper"},"a.b":1,"key":"own","items":[{"tags":[]},{"sku":"x","tags":["new",7]}]}
        """;

    [Theory]
    [InlineData("total")]
    [InlineData("total = 12.5 and total == 1.25e1 AND value.total>=12.5 and $.total<13")]
    [InlineData("id = 9223372036854775807 and id > 9223372036854775806")]
    [InlineData("paid = true and coupon = null and coupon and customer != null")]
    [InlineData("count = 42 and count = \"42\" and count > 9")]
    [InlineData("at >= 2026-01-31 and at < '2026-02'")]
    [InlineData("at > 1.2.3 and at < 2026-02-32")]
    [InlineData("customer.city = Plzeň and customer.city ~ LZE")]
    [InlineData("customer.name = \"Salt and Pepper\"")]
    [InlineData("[\"a.b\"] = 1 and value.key = own")]
    [InlineData("items[1].sku = x and items[*].tags[*] = 7")]
    public void A_value_meets_conditions_on_its_fields(string conditions) =>
        Assert.All(FieldCondition.Parse(conditions), static each => Assert.True(each.IsMetBy(Encoding.UTF8.GetBytes(Order))));

    [Theory]
    [InlineData("id = 9223372036854775806")]
    [InlineData("id = 1")]
    [InlineData("city")]
    [InlineData("missing != 1")]
    [InlineData("total = \"12.50\"")]
    [InlineData("paid = 'true'")]
    [InlineData("total.cents")]
    [InlineData("customer.city = plzeň")]
    [InlineData("customer.city > 1")]
    [InlineData("items[0].sku")]
    [InlineData("items.sku")]
    public void A_value_fails_a_condition_on_another_field_type_or_content(string condition) =>
        Assert.False(Assert.Single(FieldCondition.Parse(condition)).IsMetBy(Encoding.UTF8.GetBytes(Order)));

    [Theory]
    [InlineData("")]
    [InlineData("a=1")]
    [InlineData("{\"b\":[1,")]
    [InlineData("{a:1}")]
    [InlineData("{\"a\":\"\\ud800\"}")]
    public void Data_that_is_no_JSON_has_no_fields(string data) =>
        Assert.False(FieldCondition.Parse("a != 2")[0].IsMetBy(Encoding.UTF8.GetBytes(data)));

    [Theory]
    [InlineData("total >")]
    [InlineData("total = 1 and")]
    [InlineData("total = 1 or paid")]
    [InlineData("total === 1")]
    [InlineData("name = Salt Pepper")]
    [InlineData("name = \"open")]
    [InlineData("name = \"\\x\"")]
    [InlineData("total > 19,99")]
    [InlineData("at < 04.03.2026")]
    [InlineData("at < 13.03.2026")]
    [InlineData("items[-1]")]
    [InlineData("items[99999999999]")]
    [InlineData("= 1")]
    public void An_invalid_condition_is_refused(string conditions) => Assert.Throws<UsageException>(() => FieldCondition.Parse(conditions));

    [Theory]
    [InlineData("zip = 01234", "\"01234\"", true)]
    [InlineData("zip = 01234", "\"1234\"", false)]
    [InlineData("zip = 01234", "1234", false)]
    [InlineData("zip = 1234", "\"01234\"", false)]
    [InlineData("zip != 1234", "\"01234\"", true)]
    [InlineData("zip = +420123", "\"420123\"", false)]
    [InlineData("zip = 1.10", "\"1.1\"", false)]
    [InlineData("zip = 1.10", "1.1", true)]
    [InlineData("zip = 1e3", "\"1000\"", false)]
    [InlineData("zip >= 01234", "1234", true)]
    public void A_code_equals_only_its_own_digits(string condition, string field, bool isMet) =>
        Assert.Equal(isMet, FieldCondition.Parse(condition)[0].IsMetBy(Encoding.UTF8.GetBytes($"{{\"zip\":{field}}}")));

    [Theory]
    [InlineData(
        "customer.name = Salt and Pepper",
        "customer.name = the text \"Salt\", and Pepper exists",
        "customer.name = \"Salt and Pepper\""
    )]
    [InlineData("paid = True", "paid = the text \"True\"", "write paid = true.")]
    [InlineData("note.id = \"1\"", "note.id = the text \"1\"", "is a number in some records. To compare with that, write note.id = 1.")]
    [InlineData("coupon == NULL", "coupon = the text \"NULL\"", "write coupon = null.")]
    [InlineData("count = 42.0", "count = the number 42.0", "a text with other digits for 42.0")]
    [InlineData("key.id = 1 and value.key = OWN", "key.id = the number 1, and value.key = the text \"OWN\"", "only in case")]
    [InlineData("items ~ new", "items contains \"new\"", "is an object or array")]
    [InlineData("Total > 1", "Total > the number 1", "has the field Total")]
    public void A_filter_that_finds_nothing_says_what_it_has_understood_and_met(string conditions, string understood, string hint)
    {
        var filter = new FieldFilter(conditions);

        Assert.False(filter.Matches(default, Encoding.UTF8.GetBytes(Order)));

        Assert.Equal(understood, filter.Understood);
        Assert.Contains(filter.Hints(), each => each.Contains(hint, StringComparison.Ordinal));
    }

    [Fact]
    public void A_filter_that_fits_its_fields_has_no_hints()
    {
        var filter = new FieldFilter("paid = true and total > 1 and customer.city ~ plz and coupon = null and at < 2027");

        filter.Matches(default, Encoding.UTF8.GetBytes(Order.Replace("\"2026-01-31T09:55\"", "2026", StringComparison.Ordinal)));

        Assert.Empty(filter.Hints());
    }
}
