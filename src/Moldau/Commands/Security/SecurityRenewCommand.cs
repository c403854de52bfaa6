using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Moldau.Commands.Storage;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Security.Tls;

namespace Moldau.Commands.Security;

/// <summary><c>moldau security renew</c>.</summary>
internal sealed class SecurityRenewCommand
{
    private const string Add = "add",
        Switch = "switch",
        Retire = "retire";

    private static readonly Option<string?> Authority = new Option<string?>("--ca")
    {
        Description =
            "Replace the CA, in three steps: 'add' a new one to the truststores, 'switch' the nodes to it, 'retire' the old one. "
            + "The last two first check the running nodes.",
    }.AcceptOnlyFromAmong(Add, Switch, Retire);
    private static readonly Option<string[]> Clients = new("--client")
    {
        Description = "Instead of those of the nodes, renew the certificate and key of a client in this PEM file. Repeatable.",
        HelpName = "FILE",
    };
    private static readonly Option<int> Days = new("--days")
    {
        Description = "How long the new certificates are valid.",
        HelpName = "N",
        DefaultValueFactory = static _ => CertificateIssuer.NodeLife.Days,
    };

    private readonly ParseResult parsed;
    private readonly string path;
    private readonly ClusterFolder folder;
    private readonly CertificateRenewal renewal;
    private readonly TimeSpan life;
    private readonly DateTimeOffset now = OfflineNode.Scheduler.Time.GetUtcNow();

    private SecurityRenewCommand(ParseResult parsed)
    {
        (this.parsed, path) = (parsed, CheckOptions.PathOf(parsed));
        int days = parsed.GetValue(Days);
        life =
            days >= 1 && days <= CertificateIssuer.AuthorityLife.Days
                ? TimeSpan.FromDays(days)
                : throw new UsageException($"--days {days}: expected 1 to {CertificateIssuer.AuthorityLife.Days}");
        folder = new ClusterFolder(path);
        renewal = new CertificateRenewal(folder, life, now);
    }

    public static Command Create()
    {
        Command command = CheckOptions.AddTo(
            new Command("renew", "Renew the certificates of the nodes, or replace the CA, while the cluster runs.")
            {
                Authority,
                Clients,
                Days,
            }
        );
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau security renew cluster",
            "moldau security renew cluster --ca add",
            "moldau security renew cluster --ca switch",
            "moldau security renew cluster --ca retire"
        );
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        string? step = parsed.GetValue(Authority);
        if (step is not null && parsed.GetValue(Clients)!.Length > 0)
            throw new UsageException("--client: leave out --ca; renew the certificates of clients between its steps 'switch' and 'retire'");
        if (step is Add or Retire && parsed.GetResult(Days) is { Implicit: false })
            throw new UsageException($"--days: the step '{step}' issues no certificates of nodes");
        using IDisposable? turn = ClusterFolder.Lock(CheckOptions.PathOf(parsed));
        var command = new SecurityRenewCommand(parsed);
        return step switch
        {
            Add => command.AddAuthority(),
            Switch => await command.SwitchAsync(),
            Retire => await command.RetireAsync(),
            _ => command.Renew(),
        };
    }

    private int Renew()
    {
        string[] clients = parsed.GetValue(Clients)!;
        IReadOnlyList<string> files = clients.Length > 0 ? renewal.RenewClients(clients) : renewal.RenewNodes();
        if (CertificateExpiry.UntilOf(folder.Issuing) is var last && last < now + life)
            Terminal.Warning(
                $"the certificates expire with their CA on {last:u}. Replace it: {Next(folder.Successor is null ? Add : Switch)}"
            );
        return clients.Length > 0
            ? Report(files, "Give each client its file.", null)
            : Report(
                files,
                "Copy each node.pem to its node, unless the node runs from this directory. Then:",
                $"moldau security check {path}"
            );
    }

    private int AddAuthority() =>
        folder.HasSwitched
            ? Report([], "The nodes already have certificates of a new CA. Complete that rotation first:", Next(Retire))
            : Report(
                renewal.AddAuthority(),
                "Copy each ca.crt to its node, unless the node runs from this directory. "
                    + $"Give {folder.TrustFile} to ALL clients, and restart those that read it only once, as Java's do. Then:",
                Next(Switch)
            );

    private async Task<int> SwitchAsync()
    {
        X509Certificate2 successor = folder.Successor ?? throw new UsageException($"there is no new CA. First: {Next(Add)}");
        if (renewal.NotSwitched.Count > 0)
        {
            using CertificateIssuer next = folder.OpenIssuer(successor, now);
            if (!Passes(await CheckOptions.RunAsync(parsed, folder, next, comparesCertificates: false), "trust the new CA"))
                return ExitCode.Failure;
        }

        return Report(
            renewal.Switch(),
            $"{folder.KeyFile} is now the key of the new CA: replace your safe copy of it. "
                + "Copy each node.pem to its node, unless the node runs from this directory. "
                + "Renew the certificates of clients that have one (--client). Then:",
            Next(Retire)
        );
    }

    private async Task<int> RetireAsync()
    {
        if (folder.Successor is null)
            return Report([], "There is no old CA to retire.", null);
        if (renewal.NotSwitched is [var first, ..])
            throw new UsageException($"node {first.Id} has no certificate of the new CA. First: {Next(Switch)}");
        return Passes(await CheckOptions.RunAsync(parsed, folder, null, comparesCertificates: true), "use their new certificates")
            ? Report(
                renewal.RetireAuthority(),
                "Copy each ca.crt to its node, unless the node runs from this directory, and to the clients. Then:",
                $"moldau security check {path}"
            )
            : ExitCode.Failure;
    }

    private static bool Passes(IReadOnlyList<CheckedNode> nodes, string condition)
    {
        CheckedNode[] failed = [.. nodes.Where(static node => node.Problem is not null)];
        foreach (CheckedNode node in failed)
            Terminal.Error($"node {node.Id}: {node.Problem}");
        if (failed.Length > 0)
        {
            Terminal.Error(
                $"nothing was changed, because all nodes must {condition} first. "
                    + "--skip N leaves out a node that is stopped or out of reach; it cannot connect until it has its files"
            );
        }

        return failed.Length == 0;
    }

    private string Next(string step) => $"moldau security renew {path} --ca {step}";

    private int Report(IReadOnlyList<string> files, string advice, string? next)
    {
        if (parsed.GetValue(CheckOptions.Json))
        {
            JsonText.Write(new JsonObject { ["written"] = JsonArrays.Of(files), ["next"] = next });
            return ExitCode.Success;
        }

        foreach (string file in files)
            Console.Out.WriteLine($"wrote {file}");
        Console.Out.WriteLine(next is null ? advice : $"{advice}\n  {next}");
        return ExitCode.Success;
    }
}
