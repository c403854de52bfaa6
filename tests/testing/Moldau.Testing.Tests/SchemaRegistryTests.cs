using System.Text.Json.Serialization;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Client.Serialization;

namespace Moldau.Testing.Tests;

public sealed partial class SchemaRegistryTests
{
    [Fact]
    public async Task Without_the_option_the_address_says_what_to_set()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        Assert.Contains(
            nameof(TestKafkaOptions.SchemaRegistry),
            Assert.Throws<InvalidOperationException>(() => kafka.SchemaRegistryUrl).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Serializers_register_schemas_also_after_a_node_is_lost_and_days_have_passed()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3, SchemaRegistry = true });
        using var registry = new SchemaRegistryClient(kafka.SchemaRegistryUrl);
        SerdeSet serdes = SerdeSet.Default.With(registry.Json(ShopJson.Default.Order));
        await using var producer = new Producer(kafka.Client);
        await new Producer<string, Order>(producer, "orders", serdes).ProduceAsync("42", new Order(42));
        Assert.EndsWith("""{"Number":42}""", (await kafka.NextAsync("orders")).Value, StringComparison.Ordinal);
        await kafka.AdvanceAsync(TimeSpan.FromDays(8));
        kafka.Kill(node: 1);
        await new Producer<string, Order>(producer, "returns", serdes).ProduceAsync("42", new Order(42));

        using var http = new HttpClient();
        Assert.Equal(
            """["orders-value","returns-value"]""",
            await http.GetStringAsync($"{kafka.SchemaRegistryUrl}/subjects", TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public async Task The_key_of_the_registry_starts_it_and_that_of_the_console_does_not_prevent_the_start()
    {
        Dictionary<string, string> keys = new() { ["moldau.registry.listener"] = "0", ["moldau.console.listener"] = "0" };
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Configuration = keys });
        using var http = new HttpClient();
        Assert.Equal("[]", await http.GetStringAsync($"{kafka.SchemaRegistryUrl}/subjects", TestContext.Current.CancellationToken));
    }

    internal sealed record Order(int Number);

    [JsonSerializable(typeof(Order))]
    internal sealed partial class ShopJson : JsonSerializerContext;
}
