# For lutra.cmd: builds the program if a source file is newer than the last build, by the same rule as ./lutra.
$ErrorActionPreference = 'Stop'
$root = Split-Path $PSScriptRoot
$program = "$root/src/Lutra.Cli/bin/Release/net11.0/lutra.dll"
$stamp = "$root/src/Lutra.Cli/obj/built"

function Test-Stale {
    if (-not ([IO.File]::Exists($program) -and [IO.File]::Exists($stamp))) { return $true }
    $built = [IO.File]::GetLastWriteTimeUtc($stamp)
    $pending = [Collections.Stack]::new()
    foreach ($name in 'src', 'build', 'Directory.Build.props', 'Directory.Packages.props', 'global.json') {
        $pending.Push((Get-Item -LiteralPath "$root/$name"))
    }
    while ($pending.Count -gt 0) {
        $item = $pending.Pop()
        if ($item -is [IO.FileInfo]) {
            if ($item.LastWriteTimeUtc -gt $built) { return $true }
        } elseif ($item.Name -notin 'bin', 'obj') {
            foreach ($child in $item.GetFileSystemInfos()) { $pending.Push($child) }
        }
    }
    return $false
}

if (-not (Test-Stale)) { exit 0 }

# Another lutra that was started at the same time may be building. The lock ends with the process that holds it.
$lock = [Threading.Mutex]::new($false, 'lutra-build')
try { [void]$lock.WaitOne() } catch [Threading.AbandonedMutexException] { }
if (-not (Test-Stale)) { exit 0 }

'Building Lutra ...'
$started = [DateTime]::UtcNow
$env:DOTNET_TieredPGO = '0'
dotnet build "$root/src/Lutra.Cli/Lutra.Cli.csproj" --configuration Release --nologo -v quiet '-p:RunAnalyzers=false' '-p:GenerateDocumentationFile=false'
if ($LASTEXITCODE -ne 0) {
    'lutra: the build failed (above).'
    exit 1
}

# As old as the start of the build: what changed while it ran is stale.
[IO.File]::WriteAllText($stamp, '')
[IO.File]::SetLastWriteTimeUtc($stamp, $started)
