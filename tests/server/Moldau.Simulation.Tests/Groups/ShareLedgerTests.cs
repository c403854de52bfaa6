using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Groups;

public sealed class ShareLedgerTests
{
    /// <summary>In a scenario, the check of deliveries nearly always notices such a record first.</summary>
    [Fact]
    public void A_record_that_ends_twice_is_found()
    {
        var ledger = new ShareLedger("sharers", deliveryLimit: 5);
        var partition = new Partition("numbers", 0);
        ledger.Begin(partition, 1);
        ledger.End(partition, 1, "its acceptance");
        BrokenPromiseException found = Assert.Throws<BrokenPromiseException>(() => ledger.End(partition, 1, "its rejection"));
        Assert.Contains("ends twice", found.Message, StringComparison.Ordinal);
    }
}
