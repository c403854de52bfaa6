using System.Text.RegularExpressions;
using System.Xml.Linq;
using Moldau.Processes;
using YamlDotNet.RepresentationModel;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Tests what <c>helm template</c> renders and refuses, for the objects that no test can run.</summary>
[Trait("category", "full")]
public sealed partial class ChartTemplateTests : IDisposable
{
    // Generating keys takes most of the time of a rendering.
    private const string CertManager = "tls.mode=certManager,tls.certManager.issuerRef.name=ca";
    private const string Workers = "connect.enabled=true,connect.userSecret=worker";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-template-").FullName;

    [Theory]
    [InlineData("image.repository=", "image.repository is required")]
    [InlineData("enabled=false", "parent chart")]
    [InlineData("mtls.enabled=true", "mtls.trustConfigMap")]
    [InlineData("restore.enabled=true,store.url=s3://bucket/prod", "backup.secret")]
    [InlineData("journal.className=fast", "journal.enabled")]
    [InlineData("config.moldau\\.journal\\.dir=/tmp", "journal.enabled")]
    [InlineData("replicas=2", "replicas")]
    [InlineData("replica=4", "replica")]
    [InlineData("tls.mode=none", "mode")]
    [InlineData("tls.mode=existing", "tls.existing.secret")]
    [InlineData("tls.generated.rotation=trust", "cannot look up")]
    [InlineData("external.enabled=true", "external.host")]
    [InlineData("external.enabled=true,external.host=kafka.example", "host of its own")]
    [InlineData("external.enabled=true,external.hosts={a.example,b.example}", "no host for broker 3")]
    [InlineData("backup.enabled=true", "store.url")]
    [InlineData("store.url=/mnt/store", "volume")]
    [InlineData("metrics.alerts.enabled=true", "serviceMonitor")]
    [InlineData("serviceAccount.name=own,serviceAccount.annotations.role=s3", "existing service account")]
    [InlineData("apply.prune={*}", "apply.resources")]
    [InlineData("config.super\\.users=User:me", "auth.superUsers")]
    [InlineData("connect.enabled=true", "connect.userSecret")]
    [InlineData($"{Workers},connect.secrets={{prod-moldau-tls}}", "act as a node")]
    [InlineData($"{Workers},connect.envSecrets={{prod-moldau-ca}}", "act as a node")]
    [InlineData($"{Workers},connect.config.rest\\.port=80", "rest.port cannot be set")]
    [InlineData($"{Workers},metrics.serviceMonitor.enabled=true", "connect.metricsSecret")]
    [InlineData($"{Workers},connect.metricsSecret=prometheus", "metrics.serviceMonitor")]
    public async Task Values_that_cannot_work_are_refused(string values, string reason)
    {
        Finished run = await TemplateAsync(
            "prod",
            values.StartsWith("tls.", StringComparison.Ordinal) ? values : $"{CertManager},{values}"
        );
        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_chart_passes_the_linter_and_has_the_version_of_the_program()
    {
        (await new Helm(folder).RunAsync(["lint", "--strict", Helm.Chart, Helm.Image])).Succeeded();
        string version = XDocument
            .Load(Path.Combine(RepositoryFolder.Root, "Directory.Build.props"))
            .Descendants("DevelopmentVersion")
            .Single()
            .Value;
        Assert.Equal(version, $"{YamlFile.Read("helm", "moldau", "Chart.yaml")[0]["appVersion"]}");
    }

    [Fact]
    public async Task The_journal_gets_a_claim_of_its_own_with_the_class_of_the_data()
    {
        YamlNode nodes = One(await RenderAsync("journal.enabled=true,storage.className=gp3"), "StatefulSet")["spec"];
        YamlNode container = nodes["template"]["spec"]["containers"][0],
            claim = nodes["volumeClaimTemplates"][1];
        YamlNode mount = ((YamlSequenceNode)container["volumeMounts"]).Single(each => each["name"].Equals(claim["metadata"]["name"]));

        Assert.Contains($"--set=moldau.journal.dir={mount["mountPath"]}", container["args"].Texts());
        Assert.Equal("gp3 2Gi", $"{claim["spec"]["storageClassName"]} {claim["spec"]["resources"]["requests"]["storage"]}");
    }

    [Fact]
    public async Task With_cert_manager_and_existing_secrets_each_rendering_is_the_same()
    {
        const string Values = $"{CertManager},auth.adminSecret=admin,store.url=s3://bucket/prod,backup.secret=backup";
        string first = (await TemplateAsync("prod", Values)).Succeeded().Output;
        Assert.Equal(first, (await TemplateAsync("prod", Values)).Output);
        IReadOnlyList<YamlNode> objects = YamlFile.Parse(first);
        YamlNode certificate = One(objects, "Certificate")["spec"],
            pod = One(objects, "StatefulSet")["spec"]["template"]["spec"];
        Assert.Contains($"--set=super.users=User:admin;User:CN={certificate["commonName"]}", pod["containers"][0]["args"].Texts());
        Assert.Equal(certificate["secretName"], pod["volumes"][1]["projected"]["sources"][0]["secret"]["name"]);
        Assert.Contains("*.prod-moldau-nodes.kafka.svc", certificate["dnsNames"].Texts());
        Assert.Contains("client auth", certificate["usages"].Texts());
    }

    [Fact]
    public async Task Without_revisions_the_job_is_a_hook_that_each_sync_replaces_and_it_never_has_yes()
    {
        const string Values = "apply.resources.topics.a.partitions=1";
        IReadOnlyList<YamlNode> first = await RenderAsync(Values),
            second = await RenderAsync($"{Values},apply.consent=true");
        YamlNode job = One(second, "Job");
        Assert.Equal(One(first, "Job")["metadata"]["name"], job["metadata"]["name"]);
        Assert.Equal("post-install,post-upgrade", $"{job["metadata"]["annotations"]["helm.sh/hook"]}");
        Assert.Equal("before-hook-creation", $"{job["metadata"]["annotations"]["helm.sh/hook-delete-policy"]}");
        Assert.DoesNotContain("--yes", job["spec"]["template"]["spec"]["containers"][0]["args"].Texts());
        // Only a difference outside the hooks starts a sync.
        Assert.NotEqual($"{One(first, "ConfigMap", "prod-moldau-config")}", $"{One(second, "ConfigMap", "prod-moldau-config")}");
    }

    [Fact]
    public async Task A_parent_chart_enables_it_and_labels_its_jobs()
    {
        string parent = Path.Combine(folder, "parent");
        Directory.CreateSymbolicLink(
            Path.Combine(Directory.CreateDirectory(Path.Combine(parent, "charts")).FullName, "moldau"),
            Helm.Chart
        );
        await File.WriteAllTextAsync(
            Path.Combine(parent, "Chart.yaml"),
            "{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{name: moldau, version: '*', condition: moldau.enabled}]}"
        );
        Finished run = await new Helm(folder).RunAsync(
            ["template", "prod", parent, "--values=-"],
            """
            moldau:
              enabled: true
              image: {repository: moldau}
              tls: {mode: certManager, certManager: {issuerRef: {name: ca}}}
              scaleDown: {always: true}
              jobs: {labels: {team: data, app.kubernetes.io/component: node}, podAnnotations: {mesh: "off"}}
            """
        );
        YamlNode[] jobs = [.. YamlFile.Parse(run.Succeeded().Output).Where(static each => $"{each["kind"]}" == "Job")];
        Assert.Equal(
            ["apply data data off", "drain data data off"],
            from job in jobs
            let pod = job["spec"]["template"]["metadata"]
            let component = $"{pod["labels"]["app.kubernetes.io/component"]}"
            orderby component
            select $"{component} {job["metadata"]["labels"]["team"]} {pod["labels"]["team"]} {pod["annotations"]["mesh"]}"
        );
    }

    [Fact]
    public async Task Configs_reach_the_node_as_they_are_written()
    {
        Finished run = await new Helm(folder).RunAsync(
            ["template", "prod", Helm.Chart, Helm.Image, $"--set={CertManager}", "--values=-"],
            "config: {log.retention.ms: 604800000, log.cleaner.min.cleanable.ratio: 0.25, moldau.console.name: 'a: \"$(NODE)\" #'}"
        );
        YamlNode pod = One(YamlFile.Parse(run.Succeeded().Output), "StatefulSet")["spec"]["template"]["spec"];
        Assert.Equal(
            [
                "--set=log.cleaner.min.cleanable.ratio=0.25",
                "--set=log.retention.ms=604800000",
                "--set=moldau.auto.balance.enable=true",
                "--set=moldau.console.name=a: \"$$(NODE)\" #",
            ],
            pod["containers"][0]["args"].Texts().TakeLast(4)
        );
    }

    [Fact]
    public async Task Long_release_names_give_valid_and_different_names()
    {
        List<string> names = [];
        foreach (
            string release in (string[])[new string('a', 52) + "1", new string('a', 52) + "2", new string('a', 40), "1.prod", "1-prod"]
        )
        {
            IReadOnlyList<YamlNode> objects = await RenderAsync(
                "replicas=12,registry.enabled=true,scaleDown.always=true,external.enabled=true,external.host=k{id}.example",
                release
            );
            Assert.All(objects, static each => Assert.Matches("^[a-z][a-z0-9-]{0,62}$", $"{each["metadata"]["name"]}"));
            names.Add($"{One(objects, "StatefulSet")["metadata"]["name"]}");
        }

        // The label with the revision of a pod adds 11 characters.
        Assert.All(names, static name => Assert.InRange(name.Length, 1, 52));
        Assert.Distinct(names);
    }

    [Fact]
    public async Task Each_broker_advertises_its_own_node_port()
    {
        IReadOnlyList<YamlNode> objects = await RenderAsync("external.enabled=true,external.type=NodePort,external.host=192.0.2.7");
        Assert.Equal("30093", $"{One(objects, "Service", "prod-moldau-external-2")["spec"]["ports"][0]["nodePort"]}");
        Assert.Matches(@"advertised\.2=.*EXTERNAL://192\.0\.2\.7:30093,", $"{One(objects, "ConfigMap")["data"]["nodes.properties"]}");
        Assert.Equal(["192.0.2.7"], One(objects, "Certificate")["spec"]["ipAddresses"].Texts());
    }

    [Fact]
    public async Task Nodes_are_kept_apart_and_evicted_one_at_a_time()
    {
        IReadOnlyList<YamlNode> objects = await RenderAsync("");
        YamlNode set = One(objects, "StatefulSet")["spec"],
            budget = One(objects, "PodDisruptionBudget")["spec"],
            apart = set["template"]["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"][0];
        Assert.Equal(("1", "kubernetes.io/hostname"), ($"{budget["maxUnavailable"]}", $"{apart["topologyKey"]}"));
        Assert.All([budget["selector"], apart["labelSelector"]], selector => Assert.True(set["selector"].Equals(selector), $"{selector}"));
        const string Component = "app.kubernetes.io/component";
        Assert.NotEqual(
            $"{set["selector"]["matchLabels"][Component]}",
            $"{One(objects, "Job")["spec"]["template"]["metadata"]["labels"][Component]}"
        );
    }

    [Fact]
    public async Task Only_the_release_reaches_the_ports_between_nodes_and_an_empty_list_admits_nobody()
    {
        Assert.Equal(["9092,9095,8081", "9404"], await OpenPortsAsync("registry.enabled=true,mtls.enabled=true,mtls.trustConfigMap=ca"));
        Assert.Equal(["9404"], await OpenPortsAsync("", "--set-json=networkPolicy.clients=[]"));

        async Task<string[]> OpenPortsAsync(string values, params string[] more)
        {
            var rules = (YamlSequenceNode)One(await RenderAsync(values, "prod", more), "NetworkPolicy")["spec"]["ingress"];
            Assert.Equal("prod", $"{rules[0]["from"][0]["podSelector"]["matchLabels"]["app.kubernetes.io/instance"]}");
            return
            [
                .. rules
                    .Skip(1)
                    .Select(static rule => string.Join(',', ((YamlSequenceNode)rule["ports"]).Select(static port => port["port"]))),
            ];
        }
    }

    [Fact]
    public async Task Each_metric_of_each_alert_selects_the_job_of_the_release()
    {
        IReadOnlyList<YamlNode> objects = await RenderAsync("metrics.serviceMonitor.enabled=true,metrics.alerts.enabled=true");
        YamlNode monitor = One(objects, "ServiceMonitor")["spec"];
        Assert.Equal("kafka/prod-moldau", $"{monitor["endpoints"][0]["relabelings"][0]["replacement"]}");
        Assert.Equal("node", $"{One(objects, "Service", "prod-moldau-nodes")["metadata"]["labels"]["app.kubernetes.io/component"]}");
        string[] shipped = ExpressionsOf(YamlFile.Read("monitoring", "alerts.yml")[0]),
            rendered = ExpressionsOf(One(objects, "PrometheusRule")["spec"]);
        Assert.Equal(shipped.Select(WithoutJob), rendered.Select(WithoutJob));
        Assert.All(rendered, static each => Assert.Equal(Metric().Count(each), each.Split("{job=\"kafka/prod-moldau\"").Length - 1));

        static string[] ExpressionsOf(YamlNode file) =>
            [.. ((YamlSequenceNode)file["groups"][0]["rules"]).Select(static rule => $"{rule["expr"]}")];
        static string WithoutJob(string expression) => JobSelector().Replace(expression, "");
    }

    [Fact]
    public async Task Workers_are_off_by_default_and_enabling_them_restarts_no_node()
    {
        (await new Helm(folder).RunAsync(["lint", "--strict", Helm.Chart, Helm.Image, $"--set={CertManager},{Workers}"])).Succeeded();
        string without = (await TemplateAsync("prod", CertManager)).Succeeded().Output;
        Assert.DoesNotContain("moldau-connect", without, StringComparison.Ordinal);
        Assert.Equal($"{One(YamlFile.Parse(without), "StatefulSet")}", $"{One(await RenderAsync(Workers), "StatefulSet")}");
    }

    [Fact]
    public async Task A_worker_has_the_security_settings_of_a_node_but_not_its_identity()
    {
        IReadOnlyList<YamlNode> objects = await RenderAsync(Workers);
        YamlNode worker = One(objects, "Deployment")["spec"]["template"]["spec"],
            node = One(objects, "StatefulSet")["spec"]["template"]["spec"];
        Assert.Equal("true", $"{worker["securityContext"]["runAsNonRoot"]}");
        Assert.Equal("true", $"{worker["containers"][0]["securityContext"]["readOnlyRootFilesystem"]}");
        Assert.NotEqual($"{node["serviceAccountName"]}", $"{worker["serviceAccountName"]}");
        YamlNode source = Assert.Single(((YamlSequenceNode)worker["volumes"][0]["projected"]["sources"]).Children);
        Assert.Equal(["ca.crt"], ((YamlSequenceNode)source["secret"]["items"]).Select(static item => $"{item["key"]}"));
        Assert.Equal("worker", $"{worker["containers"][0]["env"][2]["valueFrom"]["secretKeyRef"]["name"]}");
    }

    [Fact]
    public async Task Workers_reach_only_the_client_port_of_the_nodes()
    {
        const string Name = "app.kubernetes.io/name";
        IReadOnlyList<YamlNode> objects = await RenderAsync(Workers, "prod", "--set-json=networkPolicy.clients=[]");
        string name = $"{One(objects, "Deployment")["spec"]["template"]["metadata"]["labels"][Name]}";
        YamlNode rules = One(objects, "NetworkPolicy", "prod-moldau")["spec"]["ingress"];
        Assert.NotEqual(name, $"{rules[0]["from"][0]["podSelector"]["matchLabels"][Name]}");
        Assert.Equal(name, $"{rules[2]["from"][0]["podSelector"]["matchLabels"][Name]}");
        Assert.Equal(["9092"], ((YamlSequenceNode)rules[2]["ports"]).Select(static port => $"{port["port"]}"));
    }

    [Fact]
    public async Task Worker_properties_override_those_of_the_chart_and_secrets_are_allowed_paths()
    {
        const string Values = $"{Workers},connect.config.group\\.id=shop,connect.secrets={{db}},connect.envSecrets={{keys}}";
        YamlNode container = One(await RenderAsync(Values), "Deployment")["spec"]["template"]["spec"]["containers"][0];
        IReadOnlyList<string> arguments = container["args"].Texts();
        Assert.Equal("--set=group.id=shop", Assert.Single(arguments, static each => each.Contains("group.id", StringComparison.Ordinal)));
        Assert.Contains("--set=moldau.rest.login=true", arguments);
        Assert.Contains("--set=moldau.allowed.paths=/tls,/secrets", arguments);
        Assert.Contains("--set=config.providers.dir.param.allowed.paths=/secrets", arguments);
        Assert.Equal("/secrets/db", $"{container["volumeMounts"][2]["mountPath"]}");
        Assert.Equal("keys", $"{container["envFrom"][0]["secretRef"]["name"]}");
    }

    [Fact]
    public async Task Prometheus_scrapes_workers_with_its_own_user_and_not_in_the_job_of_the_nodes()
    {
        IReadOnlyList<YamlNode> objects = await RenderAsync($"{Workers},metrics.serviceMonitor.enabled=true,connect.metricsSecret=scraper");
        YamlNode endpoint = One(objects, "ServiceMonitor", "prod-moldau-connect")["spec"]["endpoints"][0];
        Assert.Equal("scraper", $"{endpoint["basicAuth"]["password"]["name"]}");
        Assert.Equal("kafka/prod-moldau-connect", $"{endpoint["relabelings"][0]["replacement"]}");
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private static YamlNode One(IReadOnlyList<YamlNode> objects, string kind, string? name = null) =>
        Assert.Single(objects, each => $"{each["kind"]}" == kind && (name is null || $"{each["metadata"]["name"]}" == name));

    private Task<Finished> TemplateAsync(string release, string values, params string[] more) =>
        new Helm(folder).RunAsync(["template", release, Helm.Chart, Helm.Image, "--namespace=kafka", $"--set={values}", .. more]);

    private async Task<IReadOnlyList<YamlNode>> RenderAsync(string values, string release = "prod", params string[] more) =>
        YamlFile.Parse((await TemplateAsync(release, $"{CertManager},{values}".TrimEnd(','), more)).Succeeded().Output);

    [GeneratedRegex(@"\b(up|kafka_\w+|moldau_\w+)\b")]
    private static partial Regex Metric();

    [GeneratedRegex("""\{job="[^"]*"\}|job="[^"]*",""")]
    private static partial Regex JobSelector();
}
