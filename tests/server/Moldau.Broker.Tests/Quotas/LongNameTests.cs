using System.Runtime.CompilerServices;
using Moldau.Broker.Quotas;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Tests.Quotas;

public sealed class LongNameTests
{
    private readonly RateQuota quota = new(new QuotaWindows(11, 1000));

    public LongNameTests() => quota.Apply(new QuotaLimits([new(new QuotaClient(null, QuotaLimits.Default), 10)]));

    [Fact]
    public void Clients_with_long_ids_are_measured_apart()
    {
        string name = new('x', 30_000);
        Assert.NotEqual(0, quota.Record("u", $"{name}1", 1000, 1));
        Assert.NotEqual(0, quota.Record("u", $"{name}1", 0, 1));
        Assert.Equal(0, quota.Record("u", $"{name}2", 0, 1));
    }

    [Fact]
    public void A_long_id_is_not_kept()
    {
        WeakReference id = Use();
        GC.Collect();
        Assert.False(id.IsAlive);
        Assert.NotEqual(0, quota.Record("u", new string('x', 30_000), 0, 1));
    }

    // Separate method, so that no local variable keeps the id.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference Use()
    {
        string id = new('x', 30_000);
        quota.Record("u", id, 1000, 1);
        return new WeakReference(id);
    }
}
