using System.Security.Cryptography;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Packages;

/// <summary>tests/hosts installs the package under systemd.</summary>
public sealed class DebianPackageTests
{
    [Fact]
    public void The_systemd_unit_passes_its_own_check()
    {
        Tools.Require("systemd-analyze");
        using var folder = new ProcessFolder();

        // The check looks for the program, which exists only after the package was installed.
        var unit = Path.Combine(folder.Path, "lutra.service");
        var shipped = File.ReadAllText(Path.Combine(Repository.Root(), "deploy", "debian", "lutra.service"));
        File.WriteAllText(unit, shipped.Replace("/usr/bin/lutra", "/bin/true", StringComparison.Ordinal));
        var (exitCode, output) = Tool.Run("systemd-analyze", "verify", "--man=no", unit);
        Assert.True(exitCode == 0 && !output.Contains("lutra.service:", StringComparison.Ordinal), output);
    }

    /// <summary>dpkg asks if both the package and the administrator have changed the file. New examples belong in the manual.</summary>
    [Fact]
    public void The_settings_are_those_of_0_7_0_so_that_an_upgrade_asks_nothing()
    {
        var shipped = File.ReadAllBytes(Path.Combine(Repository.Root(), "deploy", "debian", "lutra.conf"));
        Assert.Equal(
            "0259ed70d0b6cd87c1b1d9ef10e891f9d206dd82fe27b07f43d3335e4d9dd6bb", Convert.ToHexStringLower(SHA256.HashData(shipped)));
    }

    [Fact]
    public void The_Debian_package_holds_program_unit_and_settings()
    {
        Tools.Require("dpkg-deb");
        var (exitCode, output) = Tool.Run("dpkg-deb", "--contents", PackageFolder.File("lutra_*.deb"));
        Assert.Equal(0, exitCode);
        foreach (var file in new[] { "./usr/bin/lutra", "./usr/lib/systemd/system/lutra.service", "./etc/lutra/lutra.conf" })
            Assert.Contains(file, output, StringComparison.Ordinal);
    }
}
