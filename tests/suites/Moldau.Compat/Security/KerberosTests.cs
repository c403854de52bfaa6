using Moldau.Processes;

namespace Moldau.Compat.Security;

/// <summary>GSSAPI with a real key distribution center: Apache Kafka's tools and our command line log in with a ticket of alice.</summary>
[Collection(nameof(KerberosRealm))]
public sealed class KerberosTests(KerberosRealm realm)
{
    [Fact]
    public async Task A_user_logs_in_with_a_ticket_unless_the_clocks_differ()
    {
        if (!KerberosRealm.IsHere)
            Assert.Skip(KerberosRealm.Absence);
        KafkaPeer peer = Client.RequirePeer();
        using CancellationTokenSource deadline = Client.Deadline();
        using var folder = new TemporaryFolder();
        int plain = FreePorts.NextPair(),
            port = FreePorts.NextPair();
        string listeners = $"PLAINTEXT://127.0.0.1:{plain},SASL_PLAINTEXT://localhost:{port}";
        var setup = new NodeSetup(folder.File("node"), plain)
        {
            ByPropertiesFile = true,
            Settings = new Dictionary<string, string>
            {
                ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{plain + 1}",
                ["advertised.listeners"] = listeners,
                ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                ["sasl.kerberos.service.name"] = KerberosRealm.Service,
                ["listener.name.sasl_plaintext.gssapi.sasl.jaas.config"] = realm.LoginModuleOfService,
            },
        };
        string client = folder.File("alice.properties");
        await File.WriteAllTextAsync(
            client,
            $"""
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=GSSAPI
            sasl.kerberos.service.name={KerberosRealm.Service}
            sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;
            """,
            deadline.Token
        );
        var program = new MoldauProgram(MoldauProgram.BuiltExecutable());
        await using NodeProcess node = await NodeProcess.StartedAsync(program, setup, deadline.Token);

        Finished ours = await ChildProcess.RunAsync(
            program.Executable,
            ["topic", "list", "--bootstrap", $"localhost:{port}", "--command-config", client],
            token: deadline.Token
        );
        Finished java = await peer.RunToolAsync(
            ["topics", "--bootstrap-server", $"localhost:{port}", "--command-config", client, "--list"],
            token: deadline.Token
        );

        Finished late = await ChildProcess.RunAsync(
            KerberosRealm.Faketime,
            ["-f", "+1h", program.Executable, "topic", "list", "--bootstrap", $"localhost:{port}", "--command-config", client],
            token: deadline.Token
        );

        await node.StopAsync();
        string log = node.Log;
        Assert.True(ours.ExitCode == 0 && java.ExitCode == 0, $"moldau: {ours.Errors}\nkafka: {java.Output}{java.Errors}\nnode: {log}");
        Assert.Contains("check that the clocks of client and broker agree", late.Errors);
        Assert.Contains("Kerberos refused the client: GenericFailure; check the clocks", log);
    }
}
