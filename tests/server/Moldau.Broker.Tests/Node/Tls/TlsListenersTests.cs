using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Configuration;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Fixtures.Certificates;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.ServiceSupport.Tls;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node.Tls;

public sealed class TlsListenersTests
{
    [Fact]
    public void The_last_of_several_changes_applies_whichever_is_worked_on_last()
    {
        var stores = new NodeStores();
        using var world = new SimulatedWorld(1);
        var scheduler = new LastFirstScheduler();
        NodeOptions options = NodeOptions.Parse([
            new("node.id", "1"),
            new("listeners", "SSL://node:9092"),
            .. stores.Of(stores.Authority.Issue("CN=node")).Select(static pair => KeyValuePair.Create(pair.Key, pair.Value)),
        ]);
        using var node = new NodeContext(
            options,
            world.Driver.Transport,
            world.Driver.Files,
            scheduler,
            new NodeLogger(NullLogger.Instance),
            static _ => { }
        );
        ListenerTls listener = node.Tls.Create(options.Listeners[0])!;
        var stored = new StoredConfigs();
        foreach (string demand in (string[])["requested", "required"])
        {
            (MetadataDelta delta, MetadataImage image) = stored.Store(
                (ConfigResource.Broker(1), "listener.name.ssl.ssl.client.auth", demand)
            );
            node.DynamicConfig.MetadataChanged(delta, image);
        }

        scheduler.Work();
        Assert.True(listener.Options.RequiresCertificates);
    }

    [Fact]
    public void A_node_does_not_present_a_certificate_to_others_that_its_listener_has_refused()
    {
        var authority = new TestAuthority();
        string file = Path.GetTempFileName();
        using var world = new SimulatedWorld(1);
        string first = Write("CN=node1");
        NodeOptions options = NodeOptions.Parse([
            new("node.id", "1"),
            new("listeners", "SSL://node:9092"),
            new("security.inter.broker.protocol", "SSL"),
            new("ssl.keystore.location", file),
        ]);
        using var node = new NodeContext(
            options,
            world.Driver.Transport,
            world.Driver.Files,
            new LastFirstScheduler(),
            new NodeLogger(NullLogger.Instance),
            static _ => { }
        );
        ListenerTls listener = node.Tls.Create(options.Listeners[0])!;

        Write("CN=broker1,O=Example");
        Assert.Equal(first, PresentedAfterRenewal());
        Assert.Equal(Write("CN=node1"), PresentedAfterRenewal());
        File.Delete(file);

        string Write(string subject)
        {
            string text = TestAuthority.KeyStorePem(authority.Issue(subject, from: new(2020, 1, 2, 0, 0, 0, TimeSpan.Zero)));
            File.WriteAllText(file, text);
            return text;
        }

        string PresentedAfterRenewal()
        {
            listener.Renew(listener.Options);
            return Encoding.ASCII.GetString(node.PeerSecurity.ToBrokers.Tls.ReadFile!(file));
        }
    }

    [Fact]
    public void A_running_listener_warns_once_a_day_of_a_CA_that_expires_before_its_certificate()
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        DateTimeOffset now = scheduler.Time.GetUtcNow();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 authority = new CertificateRequest("CN=Test CA", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            now.AddDays(-1),
            now.AddDays(30).AddHours(1)
        );
        var stores = new NodeStores();
        Dictionary<string, string> settings = stores.Of(stores.Authority.Issue("CN=node")).ToDictionary();
        settings["ssl.truststore.certificates"] = authority.ExportCertificatePem();
        var log = new LoggedLines();
        var listener = new ListenerTls(
            TlsListenerKeys.Read(ConfigValues.Parse(ConfigCatalog.Broker, settings), "SSL", "SSL"),
            scheduler.Time,
            log
        );

        world.Run(
            async () =>
            {
                for (int hour = 0; hour < 50; hour++)
                {
                    await scheduler.Delay(TimeSpan.FromHours(1));
                    listener.Renew(listener.Options);
                }
            },
            TimeSpan.FromDays(3)
        );

        Assert.Equal(authority.NotAfter.ToUniversalTime(), listener.ValidUntil.UtcDateTime);
        Assert.Equal(2, log.Of(237).Count(static line => line.Contains("CN=Test CA", StringComparison.Ordinal)));
    }

    /// <summary>Runs blocking work when told, the newest first, as threads may.</summary>
    private sealed class LastFirstScheduler : IScheduler
    {
        private readonly ManualScheduler inner = new();
        private readonly Stack<Action> waiting = [];

        public TimeProvider Time => inner.Time;

        public void FillRandom(Span<byte> target) => inner.FillRandom(target);

        public Task Start(string name, Func<Task> loop) => inner.Start(name, loop);

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);

        public Task RunBlocking(Action work)
        {
            waiting.Push(work);
            return Task.CompletedTask;
        }

        public void Work()
        {
            while (waiting.TryPop(out Action? work))
                work();
        }
    }
}
