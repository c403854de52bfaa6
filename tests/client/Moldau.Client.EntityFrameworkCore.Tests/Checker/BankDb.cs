using Microsoft.EntityFrameworkCore;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <summary>The database of the bank. No constraint keeps a transfer from being credited or confirmed twice.</summary>
internal sealed class BankDb(DbContextOptions<BankDb> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    public DbSet<Transfer> Transfers => Set<Transfer>();

    public DbSet<Booking> Bookings => Set<Booking>();

    public static BankDb At(string connection) =>
        new(new DbContextOptionsBuilder<BankDb>().UseNpgsql($"{connection};Pooling=false").Options);

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutboxTables().AddInboxTables();
}

internal sealed class Account
{
    public const int Count = 16;

    public int Id { get; set; }

    public long Balance { get; set; }

    /// <summary>Gets or sets the number of its transfers.</summary>
    public int Sequence { get; set; }

    /// <summary>Gets or sets whether the checker has ended the transfers.</summary>
    public bool IsClosed { get; set; }
}

/// <summary>Represents a debit that has committed, and the record of it.</summary>
internal sealed record Transfer(Guid Id, int From, int To, int Amount, int Sequence);

/// <summary>Represents the effect of a handler: the credit of a transfer, or its confirmation.</summary>
internal sealed record Booking(Guid TransferId, bool IsCredit)
{
    public long Id { get; set; }
}
