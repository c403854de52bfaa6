using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Whoever is woken by an alert finds a section that says what to do.</summary>
public sealed partial class AlertTests
{
    [Fact]
    public void Each_shipped_alert_is_explained_and_each_explained_one_is_shipped()
    {
        string[] alerts =
        [
            .. Alert()
                .Matches(Repository.Read("deploy/monitoring/alerts.yml"))
                .Select(static match => match.Groups[1].Value)
                .Order(StringComparer.Ordinal),
        ];
        string[] explained =
        [
            .. Heading()
                .Matches(Repository.Read("docs/reference/alerts.md"))
                .Select(static match => match.Groups[1].Value)
                .Order(StringComparer.Ordinal),
        ];
        Assert.NotEmpty(alerts);
        Assert.Equal(alerts, explained);
    }

    [Fact]
    public void The_page_of_alerts_names_the_critical_ones()
    {
        string[] critical =
        [
            .. Repository
                .Read("deploy/monitoring/alerts.yml")
                .Split("- alert: ")
                .Where(static rule => rule.Contains("severity: critical", StringComparison.Ordinal))
                .Select(static rule => AlertName().Match(rule).Value),
        ];
        string paragraph = Repository
            .Read("docs/reference/alerts.md")
            .Split('\n')
            .Single(static line => line.Contains("`critical`", StringComparison.Ordinal));
        Assert.Equal(critical, AlertName().Matches(paragraph).Select(static match => match.Value));
    }

    // A chart can read only the files in its own folder.
    [Fact]
    public void The_Helm_chart_has_the_shipped_alerts() =>
        Assert.True(
            Repository.Read("deploy/monitoring/alerts.yml") == Repository.Read("deploy/helm/moldau/files/alerts.yml"),
            "run: cp deploy/monitoring/alerts.yml deploy/helm/moldau/files/"
        );

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex Alert();

    [GeneratedRegex(@"Moldau\w+")]
    private static partial Regex AlertName();

    [GeneratedRegex(@"^## (Moldau\w+)\s*$", RegexOptions.Multiline)]
    private static partial Regex Heading();
}
