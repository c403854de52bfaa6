using System.Net;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Quotas;

/// <summary>
/// Limits the connections that an IP address opens per second: the quotas of <c>ip</c> entities (KIP-612). Thread-safe; the metadata
/// publisher updates the limits.
/// </summary>
internal sealed class AddressRates(QuotaWindows windows, ITransport transport, IScheduler scheduler, ILogger logger) : IMetadataObserver
{
    private readonly ClientMeters<IPAddress, RateMeter> meters = new(() => new RateMeter(windows));
    private readonly Lock gate = new();
    private volatile ClientQuotasImage newest = ClientQuotasImage.Empty;
    private volatile AddressLimits? limits;

    /// <summary>
    /// Counts a connection that was accepted. Returns zero, or for how long the connection stays open before it is closed unused: the
    /// client then opens the next one later.
    /// </summary>
    public TimeSpan Take(EndPoint remote)
    {
        if (limits is not { } current || remote is not IPEndPoint { Address: var address })
            return TimeSpan.Zero;
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        if (current.Of(address) is not { } limit)
            return TimeSpan.Zero;
        long nowMs = scheduler.Time.MonotonicMs;
        RateMeter meter = meters.Of(address);
        int throttleMs = meter.Record(1, limit, nowMs);
        // The connection is not served, so it does not count.
        if (throttleMs > 0)
            meter.Record(-1, limit, nowMs);
        return TimeSpan.FromMilliseconds(Math.Min(throttleMs, windows.SizeMs));
    }

    /// <summary>Removes the meters of idle addresses.</summary>
    public void Sweep() => meters.Sweep(scheduler.Time.MonotonicMs);

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (!delta.ClientQuotasChanged)
            return;
        lock (gate)
            newest = image.ClientQuotas;
        (string? Host, double Rate)[] rates =
        [
            .. from entity in image.ClientQuotas.Entities
            where entity.Key.Parts is [{ Key: QuotaNames.Ip }] && entity.Value.ContainsKey(QuotaNames.ConnectionCreationRate)
            select (entity.Key.Parts[0].Value, entity.Value[QuotaNames.ConnectionCreationRate]),
        ];
        if (rates.All(static rate => rate.Host is null || IPAddress.TryParse(rate.Host, out _)))
            limits = Resolve(rates);
        else
            _ = scheduler.Start("quotas of hosts", () => ResolveNamesAsync(image.ClientQuotas, rates));
    }

    // Asking the name service blocks.
    private async Task ResolveNamesAsync(ClientQuotasImage image, (string? Host, double Rate)[] rates)
    {
        AddressLimits? resolved = null;
        await scheduler.RunBlocking(() => resolved = Resolve(rates));
        lock (gate)
            if (ReferenceEquals(newest, image))
                limits = resolved;
    }

    private AddressLimits? Resolve((string? Host, double Rate)[] rates)
    {
        if (rates.Length == 0)
            return null;
        var byAddress = new Dictionary<IPAddress, double>();
        double? common = null;
        foreach ((string? host, double rate) in rates)
        {
            if (host is null)
            {
                common = rate;
                continue;
            }

            IReadOnlyList<IPAddress> addresses = transport.AddressesOf(host);
            if (addresses.Count == 0)
                logger.QuotaHostUnknown(host);
            foreach (IPAddress address in addresses)
                byAddress[address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address] = rate;
        }

        return new AddressLimits(byAddress, common);
    }

    private sealed class AddressLimits(Dictionary<IPAddress, double> byAddress, double? common)
    {
        public double? Of(IPAddress address) => byAddress.TryGetValue(address, out double own) ? own : common;
    }
}
