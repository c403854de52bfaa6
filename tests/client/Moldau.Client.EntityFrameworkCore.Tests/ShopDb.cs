using Microsoft.EntityFrameworkCore;

namespace Moldau.Client.EntityFrameworkCore.Tests;

internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Note> Notes => Set<Note>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        string? schema = Database.IsNpgsql() ? "messaging" : null;
        modelBuilder.AddOutboxTables(schema).AddInboxTables(schema);
    }
}

/// <summary>Represents a change of the application. Nothing keeps it from being made twice.</summary>
internal sealed class Note
{
    public int Id { get; set; }

    public required string Text { get; set; }
}
