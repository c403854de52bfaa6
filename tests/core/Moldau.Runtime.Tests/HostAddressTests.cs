using System.Net;

namespace Moldau.Runtime.Tests;

public sealed class HostAddressTests
{
    [Fact]
    public void A_host_is_resolved_by_name_or_address()
    {
        var transport = new SocketTransport();
        Assert.Contains(transport.AddressesOf("localhost"), IPAddress.IsLoopback);
        Assert.Equal([IPAddress.Parse("10.0.0.7")], transport.AddressesOf("10.0.0.7"));
    }

    [Fact]
    public void A_name_that_cannot_exist_has_no_addresses() => Assert.Empty(new SocketTransport().AddressesOf(new string('x', 300)));
}
