using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Compat.Registries;

/// <summary>Serializers of others register and read schemas in Moldau's registry, as a user of the cluster.</summary>
public sealed class SerializerTests(SecuredRegistry registry) : IClassFixture<SecuredRegistry>
{
    [Theory]
    [InlineData("confluent")]
    [InlineData("kafkajs")]
    public async Task JavaScript_clients_write_and_read_with_a_schema(string client) =>
        Check(
            await RunAsync(Client.Require(ForeignProgramFinder.SchemaSerializers), ForeignProgramFinder.Script("registry.mjs"), [client])
        );

    [Fact]
    public async Task Python_clients_write_and_read_with_a_schema() =>
        Check(await RunAsync(Client.Require(ForeignProgramFinder.ConfluentPython), ForeignProgramFinder.Script("registry_client.py"), []));

    private static void Check(Finished client)
    {
        JsonElement facts = Json.LastLine(client);
        Assert.True(facts.GetProperty("id").GetInt32() > 0);
        Assert.Equal("42 Brno", $"{facts.GetProperty("read").GetProperty("number")} {facts.GetProperty("read").GetProperty("city")}");
    }

    private Task<Finished> RunAsync(string program, string script, string[] arguments) =>
        ChildProcess.RunAsync(
            program,
            [script, .. arguments, registry.Url, SecuredRegistry.User, SecuredRegistry.Password, NodeFixture.Name("orders")],
            token: TestContext.Current.CancellationToken
        );
}
