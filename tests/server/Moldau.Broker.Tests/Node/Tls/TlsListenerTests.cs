using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Moldau.Broker.Requests.Authentication;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Node.Tls;

public sealed class TlsListenerTests
{
    private readonly NodeStores stores = new();

    private IEnumerable<(string Key, string Value)> Server => stores.Of(stores.Authority.Issue("CN=server", ["driver"]));

    [Fact]
    public void A_client_without_certificate_is_anonymous() => TlsWorld.Run(Server, async world =>
        {
            await world.ConnectAsync(stores.Client());
            Assert.Equal("User:ANONYMOUS", world.Principal);
        });

    [Fact]
    public void The_certificate_of_a_client_is_mapped_to_its_principal() =>
        TlsWorld.Run(
            [.. Server, ("ssl.client.auth", "requested"), ("listener.name.ssl.ssl.principal.mapping.rules", "RULE:^CN=(\\w+),.*$/$1/L")],
            async world =>
            {
                await world.ConnectAsync(stores.Client(stores.Authority.Issue("CN=Alice, O=Org")));
                Assert.Equal("User:alice", world.Principal);
                await world.ConnectAsync(stores.Client());
                Assert.Equal("User:ANONYMOUS", world.Principal);
                Assert.Contains(
                    "no rule of ssl.principal.mapping.rules matches the certificate CN=nobody",
                    (await world.RefusedAsync(stores.Client(stores.Authority.Issue("CN=nobody")))).Node
                );
            }
        );

    [Fact]
    public void Each_mistake_has_a_message_on_both_sides() => TlsWorld.Run([.. Server, ("ssl.client.auth", "required")], async world =>
        {
            ClientSecurity known = stores.Client(stores.Authority.Issue("CN=x"));
            await world.ConnectAsync(known);

            (string client, string node) = await world.RefusedAsync(stores.Client());
            Assert.Contains("set ssl.keystore.location", client);
            Assert.Contains("the client has sent no certificate", node);

            (client, node) = await world.RefusedAsync(new NodeStores().Client());
            Assert.Contains("unknown CA", client);

            (client, node) = await world.RefusedAsync(stores.Client(new NodeStores().Authority.Issue("CN=y")));
            Assert.Contains("does not trust the certificate of this client", client);
            Assert.Contains("CN=y was issued by an unknown CA", node);

            (client, node) = await world.RefusedAsync(
                stores.Client(stores.Authority.Issue("CN=y", until: new DateTimeOffset(2025, 12, 31, 0, 0, 0, TimeSpan.Zero)))
            );
            Assert.Contains("has expired", node);
            Assert.Contains("expired", client);

            (client, node) = await world.RefusedAsync(new ClientSecurity());
            Assert.Contains("requires an encrypted connection", client);
            Assert.Contains("the client does not use TLS", node);

            (client, node) = await world.RefusedAsync(known, listener: "PLAINTEXT");
            Assert.Contains("the server does not use TLS on this port", client);
            Assert.Contains("the client uses TLS, but this listener does not", node);

            (client, _) = await world.RefusedAsync(known, "10.0.0.1");
            Assert.Contains("valid for driver, but not for 10.0.0.1", client);
            await world.ConnectAsync(known with { Tls = known.Tls with { ChecksHostName = false } }, "10.0.0.1");
        });

    [Fact]
    public void Names_that_break_the_rules_of_their_type_are_names() =>
        TlsWorld.Run([.. Server, ("ssl.client.auth", "required")], async world =>
        {
            // A PrintableString has no underscore, but many authorities write one.
            byte[] encoded = new X500DistinguishedName("CN=team_a").RawData;
            encoded[Array.IndexOf(encoded, (byte)0x0C)] = 0x13;
            var name = new X500DistinguishedName(encoded);
            Assert.Contains(
                "CN=team_a was issued by an unknown CA",
                (await world.RefusedAsync(stores.Client(new NodeStores().Authority.Issue(name)))).Node
            );
            await world.ConnectAsync(stores.Client(stores.Authority.Issue(name)));
            Assert.Equal("User:CN=team_a", world.Principal);
        });

    [Fact]
    public void A_certificate_that_cannot_be_read_ends_only_its_connection() =>
        TlsWorld.Run(
            Server,
            async world =>
            {
                Assert.Contains("the object identifier is too long", (await world.RefusedAsync(stores.Client())).Node);
                Assert.Contains("the object identifier is too long", (await world.RefusedAsync(stores.Client())).Node);
            },
            new FailingAuthenticator()
        );

    [Fact]
    public void Silent_clients_are_disconnected() => TlsWorld.Run(Server, async world =>
        {
            long start = world.Scheduler.Time.GetTimestamp();
            foreach (
                byte[] begun in (byte[][])
                    [
                        [],
                        [22, 3, 1, 0, 200, 1],
                    ]
            )
            {
                IConnection connection = await world.OpenAsync();
                if (begun.Length > 0)
                    await connection.SendAsync([new WireSegment(begun)], default);
                await Assert.ThrowsAnyAsync<IOException>(async () =>
                {
                    if (await connection.ReceiveAsync(new byte[1], default) == 0)
                        throw new EndOfStreamException();
                });
            }

            Assert.InRange(world.Scheduler.Time.GetElapsedTime(start), TimeSpan.FromSeconds(60), TimeSpan.FromSeconds(62));
        });

    private sealed class FailingAuthenticator : IAuthenticator
    {
        public IAuthentication Begin(IConnection connection) => throw new AsnContentException("the object identifier is too long");
    }
}
