using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Connect.Configuration;
using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class ConfigurationTests(Servers servers)
{
    [Theory]
    [InlineData("table.whitelist=public.a", true, false)]
    [InlineData("table.blacklist=public.a", false, true)]
    [InlineData("schema.whitelist=other", false, false)]
    [InlineData("schema.blacklist=PUBLIC", false, false)]
    [InlineData("table.whitelist=public.a table.include.list=public.ab", false, true)]
    [InlineData("table.whitelist=public.a table.include.list=", true, false)]
    [InlineData(@"table.include.list=\Qpublic.\Ea.{1\,2}", false, true)]
    public void Old_filters_are_honoured_unless_their_successors_are_set(string keys, bool a, bool ab)
    {
        Settings settings = Parse(keys);

        Assert.Equal((a, ab), (settings.Captures("public", "a"), settings.Captures("public", "ab")));
    }

    [Fact]
    public void The_other_old_keys_are_honoured()
    {
        Settings old = Parse(
            "topic.prefix database.server.name=my-db column.blacklist=.*secret toasted.value.placeholder=? transaction.topic=tx.${database.server.name} "
                + "truncate.handling.mode=include sanitize.field.names=true provide.transaction.metadata=true"
        );

        Assert.Equal(
            ("my-db", "tx.my-db", NameMode.Avro, NameMode.Avro),
            (old.Prefix, old.TransactionTopic, old.SchemaNames, old.FieldNames)
        );
        Assert.Equal((false, Operations.None), (old.Columns.Admits("public.a.secret"), old.Skipped));
        Assert.Equal("?"u8.ToArray(), old.Values.Placeholder);
        Assert.Equal(("shop", NameMode.None), Parse("database.server.name=my-db") is var both ? (both.Prefix, both.SchemaNames) : default);
    }

    [Theory]
    [InlineData("topic.prefix", "topic.prefix")]
    [InlineData("topic.prefix=a/b", "topic.prefix")]
    [InlineData("slot.name=My-Slot", "slot.name")]
    [InlineData("table.include.list=*", "table.include.list")]
    [InlineData("table.whitelist=a table.exclude.list=b", "table.exclude.list")]
    [InlineData("message.key.columns=id", "message.key.columns")]
    [InlineData("replica.identity.autoset.values=a:INDEX", "replica.identity.autoset.values")]
    [InlineData("unavailable.value.placeholder=hex:x", "unavailable.value.placeholder")]
    [InlineData("column.mask.with.chars=a", "column.mask.with.chars")]
    [InlineData("column.mask.hash.CRC.with.salt.secret=a", "column.mask.hash.CRC.with")]
    [InlineData("converters=mine", "converters")]
    [InlineData("signal.enabled.channels=source,jmx", "signal.enabled.channels")]
    [InlineData("signal.enabled.channels=kafka", "signal.kafka.bootstrap.servers")]
    [InlineData("snapshot.select.statement.overrides=a.b", "snapshot.select.statement.overrides.a.b")]
    [InlineData("post.processors=mine mine.type=org.example.Mine", "mine.type")]
    [InlineData("snapshot.mode=custom", "snapshot.mode")]
    public void What_cannot_be_honoured_is_refused_by_its_key(string keys, string key) =>
        Assert.Equal(key, Assert.Throws<ConfigException>(() => Parse(keys)).Key);

    [Theory]
    [InlineData("column.mask.with.5.chars=public.orders.title,.*titel", "column.mask.with.5.chars: '.*titel'")]
    [InlineData("column.mask.hash.MD5.with.salt.secret=t.*", "column.mask.hash.MD5.with: 't.*'")]
    [InlineData("column.truncate.to.5.chars=title", "column.truncate.to.5.chars: 'title'")]
    [InlineData("column.exclude.list=orders.p.*,PUBLIC.orders.t.*", "column.exclude.list: 'orders.p.*'")]
    [InlineData("column.whitelist=public.orders.id,price", "column.whitelist: 'price'")]
    [InlineData("column.propagate.source.type=price", "column.propagate.source.type: 'price'")]
    [InlineData("datatype.propagate.source.type=.*text,.*uuid", "datatype.propagate.source.type: '.*uuid'")]
    [InlineData("schema.include.list=public,pubic", "schema.include.list: 'pubic'")]
    [InlineData("table.include.list=public.order", "table.include.list: 'public.order'")]
    [InlineData("table.exclude.list=public.orders,orders", "table.exclude.list: 'orders'")]
    [InlineData("snapshot.include.collection.list=orders", "snapshot.include.collection.list: 'orders'")]
    [InlineData("replica.identity.autoset.values=orders:FULL", "replica.identity.autoset.values: 'orders'")]
    [InlineData("message.key.columns=public.orders:id,idd", "message.key.columns: 'idd'")]
    [InlineData("message.key.columns=orders:id,title", "message.key.columns: 'orders'")]
    public async Task A_pattern_that_matches_nothing_is_named_by_the_validation_and_the_task(string setting, string expected)
    {
        await using Capture capture = await servers.NewAsync("CREATE TABLE orders (id int PRIMARY KEY, title text, price int)", setting);

        ConfigProblem problem = Assert.Single(await capture.NewDriver().ValidateAsync(Token));
        await capture.StartAsync();

        Assert.True(problem.IsWarning);
        Assert.StartsWith($"{expected} matches no ", problem.ToString(), StringComparison.Ordinal);
        Assert.Equal(problem.ToString(), Assert.Single(capture.Warnings));
    }

    [Fact]
    public async Task A_server_that_is_down_fails_the_validation_and_is_waited_for_by_a_task()
    {
        await using Capture capture = await servers.NewAsync(
            "SELECT 1",
            $"database.port={Text(FreePorts.NextRange(1))}",
            "database.password=secret"
        );

        ConfigProblem problem = Assert.Single(await capture.NewDriver().ValidateAsync(Token));
        RetriableException failure = await Assert.ThrowsAsync<RetriableException>(capture.StartAsync);

        Assert.Equal(("database.hostname", false), (problem.Key, problem.IsWarning));
        Assert.DoesNotContain("secret", problem.Message + failure, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_server_without_logical_decoding_is_refused_with_the_remedy()
    {
        await using PostgresServer server = await Servers.StartOwnAsync("wal_level = replica");
        await using Capture capture = await CreateAsync(server, "shop", "SELECT 1");

        Assert.Contains(
            "SET wal_level = logical",
            (await Assert.ThrowsAsync<ConfigException>(capture.StartAsync)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("category", "full")]
    public async Task All_connections_use_TLS_and_the_password()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(200)
        );
        string trusted = Path.GetTempFileName();
        await File.WriteAllTextAsync(trusted, certificate.ExportCertificatePem(), Token);
        await using PostgresServer server = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(
            server,
            "shop",
            "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1); CREATE ROLE capture SUPERUSER LOGIN PASSWORD 'a;b\"c'",
            ["database.user=capture", "database.password=a;b\"c", "database.sslmode=verify-full"]
        );
        await capture.SqlAsync(
            Write("server.crt", certificate.ExportCertificatePem()),
            Write("server.key", key.ExportPkcs8PrivateKeyPem()),
            Write("pg_hba.conf", "host all postgres all trust\nhostssl all capture all scram-sha-256"),
            "ALTER SYSTEM SET ssl = on"
        );
        await server.StopAsync();
        await server.StartAsync();

        await Assert.ThrowsAsync<RetriableException>(capture.StartAsync);
        await capture.With($"database.sslrootcert={trusted}").StartAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (2)");

        Assert.Equal("r1 c2", await capture.DrainBriefAsync());
        await Assert.ThrowsAsync<RetriableException>(capture.With("database.password=wrong").StartAsync);
        File.Delete(trusted);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_client_key_may_be_PEM_DER_or_PKCS_12()
    {
        using RSA key = RSA.Create(2048);
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=capture",
            key,
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        ).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        await using PostgresServer server = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(
            server,
            "shop",
            "CREATE TABLE items (id serial PRIMARY KEY); CREATE ROLE capture SUPERUSER LOGIN"
        );
        await capture.SqlAsync(
            Write("server.crt", certificate.ExportCertificatePem()),
            Write("server.key", key.ExportPkcs8PrivateKeyPem()),
            Write("pg_hba.conf", "host all postgres all trust\nhostssl all capture all cert"),
            "ALTER SYSTEM SET ssl = on",
            "ALTER SYSTEM SET ssl_ca_file = 'server.crt'"
        );
        await server.StopAsync();
        await server.StartAsync();
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-keys-");
        string keyFile = Path.Join(folder.FullName, "key");
        await File.WriteAllTextAsync(keyFile + ".crt", certificate.ExportCertificatePem(), Token);
        capture.With(
            "database.user=capture",
            "database.sslmode=require",
            "database.sslpassword=open",
            $"database.sslkey={keyFile}",
            $"database.sslcert={keyFile}.crt"
        );
        byte[][] forms =
        [
            System.Text.Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()),
            key.ExportPkcs8PrivateKey(),
            key.ExportRSAPrivateKey(),
            key.ExportEncryptedPkcs8PrivateKey("open", new(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 10)),
            certificate.Export(X509ContentType.Pkcs12, "open"),
        ];

        foreach (byte[] form in forms)
        {
            await File.WriteAllBytesAsync(keyFile, form, Token);
            await capture.StartAsync();
            await capture.SqlAsync("INSERT INTO items DEFAULT VALUES");
            Assert.Single(await capture.DrainAsync());
        }

        Assert.Equal(
            "database.sslkey",
            Assert.Single(await capture.With("database.sslpassword=wrong").NewDriver().ValidateAsync(Token)).Key
        );
        await File.WriteAllBytesAsync(keyFile, forms[1][..100], Token);
        Assert.Equal("database.sslkey", (await Assert.ThrowsAsync<ConfigException>(capture.StartAsync)).Key);
        folder.Delete(recursive: true);
    }

    private static string Write(string file, string text) =>
        $"COPY (SELECT regexp_split_to_table('{text}', E'\\n')) TO PROGRAM 'umask 077; cat >{file}'";

    private static Settings Parse(string keys)
    {
        Dictionary<string, string> config = new()
        {
            ["database.hostname"] = "db",
            ["database.user"] = "app",
            ["database.dbname"] = "shop",
            ["topic.prefix"] = "shop",
        };
        foreach (string[] entry in keys.Split(' ').Select(static entry => entry.Split('=', 2)))
        {
            if (entry is [var key, var value])
                config[key] = value;
            else
                config.Remove(entry[0]);
        }
        return new(PostgresKeys.All.Parse(config));
    }
}
