using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>Tenants that differ only in the user of their connection.</summary>
public sealed class TenantUserTests(Databases databases) : ShopTest(databases)
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task Another_user_is_refused_only_if_it_has_tables_of_its_own(bool hasTables)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        await using TestApp app = await TestApp.StartAsync<TenantDb>(Kafka.BootstrapServers, kafka =>
            kafka.AddOutbox<TenantDb>(Quick).Services.AddDbContext<TenantDb>(options => options.UseNpgsql(database.Connection))
        );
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

    private sealed class TenantDb(DbContextOptions<TenantDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutboxTables();
    }
}
