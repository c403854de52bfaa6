using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>What the providers make of the model and of a save. No test here connects to a database.</summary>
public sealed class ProviderTests(Databases databases) : ShopTest(databases)
{
    [Fact]
    public async Task SQL_Server_gets_records_after_the_changes_and_each_key_once_in_a_statement()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = Kafka.BootstrapServers;
        builder.AddKafka("kafka").AddOutbox<ShopDb>().Services.AddDbContext<ShopDb>(static db => db.UseSqlServer());
        using IHost host = builder.Build();
        await using AsyncServiceScope scope = host.Services.CreateAsyncScope();
        ShopDb db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        foreach (string key in (string[])["a", "b", "a", "c"])
            db.GetOutbox().Add(key, key, "value");
        db.Update(new Note { Id = 1, Text = "changed" });

        IUpdateAdapter changes = db.GetService<IUpdateAdapterFactory>().Create();
        Assert.Equal(
            ["note a b", "a c"],
            from batch in db.GetService<ICommandBatchPreparer>().BatchCommands(changes.GetEntriesToSave(), changes)
            select string.Join(
                ' ',
                batch.ModificationCommands.Select(static command =>
                    (command.Entries[0].ToEntityEntry().Entity as KafkaOutboxRecord)?.Topic ?? "note"
                )
            )
        );
    }

    [Fact]
    public void Applications_of_2dbd0536_need_neither_a_migration_nor_ASP_NET_Core()
    {
        using var db = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseNpgsql().Options);
        Assert.Equal(
            File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "tables-2dbd0536.sql")),
            db.Database.GenerateCreateScript().Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
        );
        Assert.DoesNotContain(typeof(Outbox).Assembly.GetReferencedAssemblies(), static name =>
            name.FullName.Contains("AspNetCore", StringComparison.Ordinal)
        );
    }
}
