using Moldau.Security.Quotas;

namespace Moldau.Security.Tests.Quotas;

public sealed class QuotaLimitsTests
{
    private const string Default = QuotaLimits.Default;

    /// <summary>The eight levels, the most specific first, with the clients that share a limit.</summary>
    private static readonly (QuotaClient Entity, QuotaClient Shared)[] Levels =
    [
        (new("u", "c"), new("u", "c")),
        (new("u", Default), new("u", "c")),
        (new("u", null), new("u", null)),
        (new(Default, "c"), new("u", "c")),
        (new(Default, Default), new("u", "c")),
        (new(Default, null), new("u", null)),
        (new(null, "c"), new(null, "c")),
        (new(null, Default), new(null, "c")),
    ];

    [Fact]
    public void The_most_specific_limit_applies()
    {
        for (int first = 0; first < Levels.Length; first++)
        {
            var limits = new QuotaLimits(Levels.Skip(first).Select((level, i) => KeyValuePair.Create(level.Entity, (double)(first + i))));
            Assert.Equal(new ClientLimit(Levels[first].Shared, first), limits.Find("u", "c"));
        }

        Assert.Null(QuotaLimits.None.Find("u", "c"));
    }

    [Fact]
    public void Limits_of_others_do_not_apply() =>
        Assert.Null(
            new QuotaLimits([new(new("v", null), 1), new(new("u", "d"), 1), new(new(null, "d"), 1), new(new(Default, "d"), 1)]).Find(
                "u",
                "c"
            )
        );

    [Fact]
    public void A_client_without_id_has_the_limits_of_its_user_only()
    {
        var limits = new QuotaLimits(Levels.Select((level, i) => KeyValuePair.Create(level.Entity, (double)i)));
        Assert.Equal(new ClientLimit(new("u", null), 2), limits.Find("u", ""));
        Assert.Null(new QuotaLimits([new(new(null, Default), 1), new(new("u", Default), 1)]).Find("u", ""));
    }
}
