//! The physiological model: blood transports substances, organs consume, produce and clear them, and feedback signals
//! keep their levels in range.
//!
//! The constants are textbook values for a 70 kg person at rest (Guyton and Hall, Textbook of Medical Physiology, 13th
//! edition, 2016): a cardiac output of 5 l/min, 250 ml/min of oxygen consumed and 200 ml/min of carbon dioxide produced
//! (chapters 20 and 41), organ blood flows (table 17-1), and 4.2 l/min of alveolar ventilation (chapter 38). Oxygen
//! binding follows Severinghaus (Journal of Applied Physiology 46(3), 1979). Each organ is a well-mixed compartment, as
//! in pharmacokinetic models: its outflow has the same concentration as its content.
//!
//! All amounts are integers, so rounding never creates or destroys anything. Blood is measured in µl, gases in µl at
//! standard temperature and pressure, dry (STPD), and other substances in µg.

use crate::model::{Family, Form, Wire};

/// The oxygen capacity of saturated blood, in ml/l.
pub const CAPACITY: f64 = 200.0;
/// The pressure of inhaled air without its water vapor, in mmHg.
pub const DRY: f64 = 713.0;
/// The share of oxygen in air.
pub const AIR: f64 = 0.2093;
/// Converts a volume of warm, humid gas in the lungs (BTPS) to STPD.
pub const DRY_AND_COLD: f64 = 0.826;
/// The set point of the carbon dioxide pressure, in mmHg.
pub const CARBON_AIM: f64 = 40.0;
/// The carbon dioxide content of blood at the set point, in ml/l.
const CARBON_HELD: f64 = 480.0;
/// The increase in that content per mmHg, in ml/l.
const CARBON_SLOPE: f64 = 8.0;

/// A substance that the blood transports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Substance {
    Oxygen,
    /// Carbon dioxide.
    Carbon,
    /// Glucose.
    Sugar,
    Urea,
}

pub const SUBSTANCES: [Substance; 4] = [Substance::Oxygen, Substance::Carbon, Substance::Sugar, Substance::Urea];

impl Substance {
    /// Returns the display name.
    pub fn word(self) -> &'static str {
        match self {
            Substance::Oxygen => "oxygen",
            Substance::Carbon => "carbon dioxide",
            Substance::Sugar => "sugar",
            Substance::Urea => "urea",
        }
    }
}

/// An amount of each substance: µl for gases and µg otherwise.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Content([u64; 4]);

impl Content {
    /// Returns the content of a blood volume at the given concentrations (ml/l for gases, mg/l otherwise).
    pub fn of(microlitres: u64, concentrations: [f64; 4]) -> Content {
        Content(concentrations.map(|one| (one * microlitres as f64 / 1e3) as u64))
    }
    pub fn get(&self, what: Substance) -> u64 {
        self.0[what as usize]
    }
    /// Returns a substance's concentration in the given volume, in ml/l or mg/l.
    pub fn concentration(&self, what: Substance, microlitres: u64) -> f64 {
        self.get(what) as f64 * 1e3 / microlitres.max(1) as f64
    }
    pub fn add(&mut self, what: Substance, amount: u64) {
        self.0[what as usize] += amount;
    }
    /// Removes up to `amount` of a substance and returns the amount removed.
    pub fn take(&mut self, what: Substance, amount: u64) -> u64 {
        let taken = amount.min(self.get(what));
        self.0[what as usize] -= taken;
        taken
    }
    pub fn pour(&mut self, other: &Content) {
        for (own, more) in self.0.iter_mut().zip(other.0) {
            *own += more;
        }
    }
    /// Removes and returns the share of every substance that a part of the total volume contains.
    pub fn draw(&mut self, microlitres: u64, of: u64) -> Content {
        self.draw_each(microlitres, [of; 4])
    }
    fn draw_each(&mut self, microlitres: u64, of: [u64; 4]) -> Content {
        let mut drawn = Content::default();
        for ((own, taken), of) in self.0.iter_mut().zip(&mut drawn.0).zip(of) {
            // Round down. The remainder stays, so nothing is lost.
            *taken = (u128::from(*own) * u128::from(microlitres.min(of)) / u128::from(of.max(1))) as u64;
            *own -= *taken;
        }
        drawn
    }
}

/// A well-mixed compartment. Oxygen and urea stay within its blood, while carbon dioxide and sugar also spread into the
/// surrounding water.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Tissue {
    /// The volume of distribution of each substance, in µl.
    spread: [u64; 4],
    pub content: Content,
}

/// The initial concentrations in a tissue, in ml/l or mg/l.
const BEGINNING: [f64; 4] = [150.0, 515.0, 900.0, 240.0];

impl Tissue {
    /// Creates a tissue with the given blood volume and volumes of distribution for carbon dioxide and sugar.
    pub fn new(blood_ml: u32, carbon_ml: u32, sugar_ml: u32) -> Tissue {
        let spread = [blood_ml, carbon_ml, sugar_ml, blood_ml].map(|volume| u64::from(volume) * 1_000);
        let mut content = Content::default();
        for (what, concentration) in SUBSTANCES.into_iter().zip(BEGINNING) {
            content.add(what, (concentration * spread[what as usize] as f64 / 1e3) as u64);
        }
        Tissue { spread, content }
    }
    /// Mixes in a volume of blood and returns the content of an equal outflow.
    pub fn pass(&mut self, microlitres: u64, content: &Content) -> Content {
        self.content.pour(content);
        self.content.draw_each(microlitres, self.spread.map(|volume| volume + microlitres))
    }
    /// Returns a substance's concentration, in ml/l or mg/l.
    pub fn concentration(&self, what: Substance) -> f64 {
        self.content.concentration(what, self.spread[what as usize])
    }
}

/// Returns the oxygen content of blood in ml/l at a partial pressure in mmHg.
pub fn oxygen_at(pressure: f64) -> f64 {
    let pressure = pressure.max(0.1);
    let bound = 1.0 / (1.0 + 23_400.0 / (pressure * pressure * pressure + 150.0 * pressure));
    CAPACITY * bound + 0.03 * pressure
}

/// Returns the carbon dioxide content of blood in ml/l at a partial pressure in mmHg.
pub fn carbon_at(pressure: f64) -> f64 {
    CARBON_HELD + CARBON_SLOPE * (pressure - CARBON_AIM)
}

/// Returns the partial pressure in mmHg for a carbon dioxide content in ml/l.
pub fn carbon_pressure(held: f64) -> f64 {
    CARBON_AIM + (held - CARBON_HELD) / CARBON_SLOPE
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Gas {
    /// The volume in µl (STPD).
    volume: u64,
    /// The oxygen and carbon dioxide in the gas.
    pub content: Content,
}

impl Gas {
    /// Creates a volume of gas with the composition at rest.
    pub fn new(millilitres: u32) -> Gas {
        let volume = (f64::from(millilitres) * 1e3 * DRY_AND_COLD) as u64;
        let mut content = Content::default();
        content.add(Substance::Oxygen, (volume as f64 * 104.0 / DRY) as u64);
        content.add(Substance::Carbon, (volume as f64 * 40.0 / DRY) as u64);
        Gas { volume, content }
    }
    /// Returns the partial pressure of a gas, in mmHg.
    pub fn pressure(&self, what: Substance) -> f64 {
        DRY * self.content.get(what) as f64 / self.volume.max(1) as f64
    }
    /// Takes a breath of the given alveolar volume. Returns the inhaled and the exhaled content.
    pub fn breathe(&mut self, millilitres: f64) -> (Content, Content) {
        // Exhaled gas has the alveolar composition, and fresh air replaces it.
        let air = ((millilitres * 1e3 * DRY_AND_COLD) as u64).min(self.volume);
        let spent = self.content.draw(air, self.volume);
        let mut fresh = Content::default();
        fresh.add(Substance::Oxygen, (air as f64 * AIR) as u64);
        self.content.pour(&fresh);
        (fresh, spent)
    }
    /// Brings a volume of blood into equilibrium with the gas.
    pub fn exchange(&mut self, microlitres: u64, blood: &mut Content) {
        for (what, held) in [
            (Substance::Oxygen, oxygen_at(self.pressure(Substance::Oxygen))),
            (Substance::Carbon, carbon_at(self.pressure(Substance::Carbon))),
        ] {
            let (has, will) = (blood.get(what), (held * microlitres as f64 / 1e3).max(0.0) as u64);
            if will > has {
                blood.add(what, self.content.take(what, will - has));
            } else {
                self.content.add(what, blood.take(what, has - will));
            }
        }
    }
}

/// A message between organs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A volume of blood and its content.
    Blood { microlitres: u64, content: Content },
    /// An organ requests blood flow from the heart.
    Need {
        /// In ml/min.
        flow: u32,
    },
    /// The muscles report their workload to the brain.
    Effort {
        /// Their oxygen consumption, in ml/min.
        oxygen: u32,
    },
    /// The brain sets the lungs' ventilation.
    Breathe {
        /// The alveolar ventilation, in ml/min.
        air: u32,
    },
    /// The pancreas signals the liver and the muscles.
    Hormone {
        /// The sugar to store (positive, insulin) or release (negative, glucagon), in mg/min.
        store: i32,
    },
}

impl Wire for Message {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Message::Blood { .. } => "Blood",
            Message::Need { .. } => "Need",
            Message::Effort { .. } => "Effort",
            Message::Breathe { .. } => "Breathe",
            Message::Hormone { store } if *store >= 0 => "Insulin",
            Message::Hormone { .. } => "Glucagon",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Blood { microlitres, content } => {
                let oxygen = content.concentration(Substance::Oxygen, *microlitres);
                if oxygen > 0.85 * CAPACITY { Form::Accept } else { Form::Refuse }
            }
            Message::Breathe { .. } | Message::Hormone { .. } => Form::Request,
            _ => Form::Beat,
        }
    }
    fn bytes(&self) -> u32 {
        16
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Blood { microlitres, content } => {
                let litre = |what| (content.concentration(what, *microlitres) as i64).to_string();
                vec![
                    ("ml", (microlitres / 1_000).to_string()),
                    ("oxygen ml/l", litre(Substance::Oxygen)),
                    ("carbon dioxide ml/l", litre(Substance::Carbon)),
                    ("sugar mg/l", litre(Substance::Sugar)),
                    ("urea mg/l", litre(Substance::Urea)),
                ]
            }
            Message::Need { flow } => vec![("ml/min", flow.to_string())],
            Message::Effort { oxygen } => vec![("oxygen ml/min", oxygen.to_string())],
            Message::Breathe { air } => vec![("air ml/min", air.to_string())],
            Message::Hormone { store } => vec![("mg/min", store.unsigned_abs().to_string())],
        }
    }
}

/// An organ's mass balance since it started: `began + brought + made` must equal `took + used + holds`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ledger {
    /// The initial content.
    pub began: Content,
    /// The inflow with the blood.
    pub brought: Content,
    /// The outflow with the blood.
    pub took: Content,
    /// The amount produced or taken in from outside the body.
    pub made: Content,
    /// The amount consumed or excreted.
    pub used: Content,
    /// The current content.
    pub holds: Content,
}

impl Ledger {
    /// Returns the first substance that does not balance, with its surplus (positive) or deficit (negative).
    pub fn wrong(&self) -> Option<(Substance, i64)> {
        let off = |what: Substance| {
            let [came, went] = [[self.began, self.brought, self.made], [self.took, self.used, self.holds]]
                .map(|side| side.iter().map(|part| part.get(what)).sum::<u64>());
            (what, went as i64 - came as i64)
        };
        SUBSTANCES.into_iter().map(off).find(|(_, off)| *off != 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn near(found: f64, right: f64, tolerance: f64) {
        assert!((found - right).abs() <= tolerance, "expected {right}, got {found}");
    }

    #[test]
    fn blood_holds_what_the_textbook_says() {
        // Saturation is 97.5%, 75% and 50% at 100, 40 and 26.8 mmHg.
        for (pressure, share) in [(100.0, 0.975), (40.0, 0.75), (26.8, 0.5)] {
            near((oxygen_at(pressure) - 0.03 * pressure) / CAPACITY, share, 0.01);
        }
        near(carbon_pressure(carbon_at(45.0)), 45.0, 1e-9);
        near(carbon_at(45.0) - carbon_at(40.0), 40.0, 1e-9);
    }

    #[test]
    fn nothing_is_lost_in_a_tissue() {
        let mut tissue = Tissue::new(500, 500, 5_000);
        let mut all = tissue.content;
        let mut out = Content::default();
        for beat in 1..1_000u64 {
            let parcel = Content([beat * 7, beat * 5, 3, beat % 11]);
            all.pour(&parcel);
            out.pour(&tissue.pass(10_000 + beat, &parcel));
        }
        out.pour(&tissue.content);
        assert_eq!(out, all);
    }

    #[test]
    fn tissue_converges_to_the_inflow_concentration() {
        let mut tissue = Tissue::new(100, 100, 100);
        let parcel = Content::of(10_000, [200.0, 480.0, 900.0, 240.0]);
        for _ in 0..200 {
            tissue.pass(10_000, &parcel);
        }
        near(tissue.concentration(Substance::Oxygen), 200.0, 0.5);
    }

    #[test]
    fn gas_converges_to_the_alveolar_equation() {
        // 200 ml of carbon dioxide a minute into 4.2 l of air: 863 × 200 / 4200 = 41 mmHg at the end of a breath.
        let (mut gas, mut end) = (Gas::new(2_400), 0.0);
        for _ in 0..2_000 {
            gas.content.add(Substance::Carbon, 200_000 / 12);
            gas.content.take(Substance::Oxygen, 250_000 / 12);
            end = gas.pressure(Substance::Carbon);
            gas.breathe(350.0);
        }
        near(end, 863.0 * 200.0 / 4_200.0, 0.3);
    }

    #[test]
    fn unbalanced_ledger_names_the_substance() {
        let mut ledger = Ledger { began: Content([5, 0, 0, 0]), holds: Content([5, 0, 0, 0]), ..Ledger::default() };
        assert_eq!(ledger.wrong(), None);
        ledger.brought.add(Substance::Sugar, 3);
        assert_eq!(ledger.wrong(), Some((Substance::Sugar, -3)));
    }
}
