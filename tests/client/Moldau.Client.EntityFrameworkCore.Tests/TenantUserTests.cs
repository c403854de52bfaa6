using System.Data.Common;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>Tenants that differ only in the user or the search path of their connection.</summary>
public sealed class TenantUserTests(Databases databases) : ShopTest(databases)
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task Another_user_is_refused_only_if_it_has_tables_of_its_own(bool hasTables)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        await using TestApp app = await StartAsync(database.Connection, []);
        await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
        TenantDb db = scope.ServiceProvider.GetRequiredService<TenantDb>();
        await using var owner = new NpgsqlConnection(database.Connection);
        string user = owner.Database;
        await owner.ExecuteAsync($"CREATE USER {user}; CREATE SCHEMA AUTHORIZATION {user}");
        db.Database.SetConnectionString($"{database.Connection};Username={user}");
        if (hasTables)
        {
            await db.Database.GetDbConnection().ExecuteAsync(db.Database.GenerateCreateScript());
            Assert.Contains("no relay serves", Assert.Throws<InvalidOperationException>(() => Add()).Message);
        }
        else
            Assert.NotEqual(Guid.Empty, Add());

        Guid Add() => scope.ServiceProvider.GetRequiredService<Outbox>().Add("orders", "k", "0");
    }

    [Theory, InlineData("interceptor"), InlineData("synchronous"), InlineData("transaction"), InlineData("plain")]
    public async Task A_search_path_that_is_set_in_the_session_needs_a_relay_for_its_table(string how)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        var paths = new SearchPaths();
        await using TestApp app = await StartAsync(database.Connection, how is "transaction" or "plain" ? [] : [paths]);
        await using var owner = new NpgsqlConnection(database.Connection);
        await using (AsyncServiceScope scope = app.Services.CreateAsyncScope())
            await owner.ExecuteAsync(
                $"CREATE SCHEMA tenant; CREATE SCHEMA sharing; SET search_path = tenant; {scope.ServiceProvider.GetRequiredService<TenantDb>().Database.GenerateCreateScript()}"
            );
        await AddAsync("public");
        await AddAsync("sharing, public");
        await app.DrainAsync();
        Assert.Contains("no relay serves", (await Assert.ThrowsAnyAsync<Exception>(() => AddAsync("tenant"))).GetBaseException().Message);
        Assert.Equal(0, await owner.ExecuteScalarAsync<int>("""SELECT count(*) FROM tenant."KafkaOutboxRecord";"""));

        await using TestApp relay = await StartAsync($"{database.Connection};Search Path=tenant", []);
        await relay.UntilLoggedAsync(500);
        await AddAsync("tenant");
        await relay.DrainAsync();
        Assert.Equal(["public", "sharing, public", "tenant"], await ValuesAsync());

        async Task AddAsync(string path)
        {
            paths.Current.Value = path;
            await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
            await AddInSessionAsync(scope.ServiceProvider.GetRequiredService<TenantDb>(), how, path);
        }
    }

    private static async Task AddInSessionAsync(TenantDb db, string how, string path)
    {
        await using IDbContextTransaction? transaction = how is "transaction" or "plain"
            ? await db.Database.BeginTransactionAsync(Cancellation)
            : null;
        if (transaction is not null)
            await db.Database.GetDbConnection().ExecuteAsync($"SET LOCAL search_path = {path}");
        if (how == "plain")
            await db.GetOutbox().AddAsync(transaction!.GetDbTransaction(), "orders", "k", path, cancellation: Cancellation);
        else
            db.GetOutbox().Add("orders", "k", path);
        if (how == "synchronous")
            db.SaveChanges();
        else
            await (transaction?.CommitAsync(Cancellation) ?? db.SaveChangesAsync(Cancellation));
    }

    private Task<TestApp> StartAsync(string connection, IInterceptor[] interceptors) =>
        TestApp.StartAsync<TenantDb>(Kafka.BootstrapServers, kafka =>
            kafka.AddOutbox<TenantDb>(Quick).Services.AddDbContext<TenantDb>(db => db.UseNpgsql(connection).AddInterceptors(interceptors))
        );

    private sealed class SearchPaths : DbConnectionInterceptor
    {
        public AsyncLocal<string?> Current { get; } = new();

        public override void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData)
        {
            if (Current.Value is { } path)
                connection.Execute($"SET search_path = {path}");
        }

        public override Task ConnectionOpenedAsync(
            DbConnection connection,
            ConnectionEndEventData eventData,
            CancellationToken cancellationToken = default
        ) => Current.Value is { } path ? connection.ExecuteAsync($"SET search_path = {path}") : Task.CompletedTask;
    }

    private sealed class TenantDb(DbContextOptions<TenantDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutboxTables();
    }
}
